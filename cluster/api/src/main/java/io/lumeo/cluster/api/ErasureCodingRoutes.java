package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.ClusterFileHealth;
import io.lumeo.cluster.protocol.status.ErasureCodingStatus;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.RequestContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Master REST routes for erasure coding status and fragment repair.
public record ErasureCodingRoutes(BlockingClusterClient calls) {
  private static final int PAGE_FILES = 1000;

  /// Bounds the work of one request if few files are unhealthy. Each query scans a few thousand.
  static final int MAX_QUERIES_PER_PAGE = 200;

  /// The files with missing data. Repair starts automatically.
  ///
  /// @param rebuildable files with missing fragments that can be rebuilt from the others
  /// @param unavailable files, erasure-coded or not, that currently cannot be read or rebuilt
  /// @param next the `after` value for the next page; 0 on the last page. An earlier page may be
  ///   empty
  record RecoverabilityReport(
      List<ClusterFileHealth> rebuildable, List<ClusterFileHealth> unavailable, long next) {}

  public List<ApiRoute> routes() {
    return List.of(
        SnakeCaseJson.route(
            "GET",
            "/api/v1/erasure-coding",
            "Get erasure coding status, overhead and pending segments.",
            ErasureCodingStatus.class,
            _ -> calls.callLeader(new ClusterFileRequest.GetErasureCodingStatus())),
        SnakeCaseJson.route(
            "POST",
            "/api/v1/erasure-coding/seal",
            "Close partially filled segments of file data so that they can be erasure-coded.",
            ErasureCodingStatus.class,
            _ -> seal()),
        SnakeCaseJson.route(
            "POST",
            "/api/v1/chunks/{id}/ec-repair",
            "Verify an erasure-coded fragment. Damaged blocks are rebuilt from the other"
                + " fragments.",
            ClusterFileRequest.RepairFragmentReply.class,
            request ->
                repair(
                    RequestContext.parseNumber("id", request.pathParam("id"), 1, Long.MAX_VALUE))),
        SnakeCaseJson.route(
                "POST",
                "/api/v1/recovery/erasure-code",
                "Report which erasure-coded files can be rebuilt from their fragments.",
                RecoverabilityReport.class,
                request -> recoverable(request.number("after", 0, Long.MAX_VALUE, 0)))
            .withQuery("after", "The 'next' value of the previous page."));
  }

  private ErasureCodingStatus seal() throws IOException {
    calls.callLeader(new ClusterFileRequest.SealForEncoding());
    return calls.callLeader(new ClusterFileRequest.GetErasureCodingStatus());
  }

  private ClusterFileRequest.RepairFragmentReply repair(long pid) throws IOException {
    return calls.callLeader(new ClusterFileRequest.RepairFragment(pid));
  }

  RecoverabilityReport recoverable(long after) throws IOException {
    var rebuildable = new ArrayList<ClusterFileHealth>();
    var unavailable = new ArrayList<ClusterFileHealth>();
    long next = after;
    int queries = 0;
    do {
      var page = calls.callLeader(new ClusterFileRequest.ListUnhealthyFiles(next));
      for (var file : page.files()) {
        if (file.state() == ClusterFileHealth.State.UNAVAILABLE) {
          unavailable.add(file);
        } else if (!file.missingFragments().isEmpty()) {
          rebuildable.add(file);
        }
      }
      next = page.next();
    } while (next != 0
        && ++queries < MAX_QUERIES_PER_PAGE
        && rebuildable.size() + unavailable.size() < PAGE_FILES);
    return new RecoverabilityReport(rebuildable, unavailable, next);
  }
}
