package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.files.FileHealth;
import io.lumeo.cluster.protocol.status.CodingStatus;
import io.lumeo.http.Call;
import io.lumeo.http.Route;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// The routes of a master that tell of erasure coding, and mend fragments.
public record ErasureRoutes(ClusterCalls calls) {
  private static final int PAGE_FILES = 1000;

  /// The files that have lost something. Repair needs no request to begin.
  ///
  /// @param rebuildable those with missing fragments of which enough others are up
  /// @param unavailable those, coded or not, with bytes that cannot be read or rebuilt now
  /// @param next what to give as `after` for the next page; 0 after the last
  record Recoverable(List<FileHealth> rebuildable, List<FileHealth> unavailable, long next) {}

  public List<Route> routes() {
    return List.of(
        ApiJson.route(
            "GET",
            "/api/v1/erasure-coding",
            "What is erasure-coded, what that costs, and why segments wait for it.",
            CodingStatus.class,
            _ -> calls.leader(new FileRequest.GetCoding())),
        ApiJson.route(
            "POST",
            "/api/v1/erasure-coding/seal",
            "Seals the segments that wait to become full before they are coded.",
            CodingStatus.class,
            _ -> seal()),
        ApiJson.route(
            "POST",
            "/api/v1/chunks/{id}/ec-repair",
            "Proves a fragment now, and computes its damaged blocks from the other fragments.",
            FileRequest.Mended.class,
            request -> mend(Call.parseNumber("id", request.segment("id"), 1, Long.MAX_VALUE))),
        ApiJson.route(
                "POST",
                "/api/v1/recovery/erasure-code",
                "Says which files can be rebuilt from their fragments, and which cannot.",
                Recoverable.class,
                request -> recoverable(request.number("after", 0, Long.MAX_VALUE, 0)))
            .withQuery("after", "The 'next' of the page before."));
  }

  private CodingStatus seal() throws IOException {
    calls.leader(new FileRequest.SealForCoding());
    return calls.leader(new FileRequest.GetCoding());
  }

  private FileRequest.Mended mend(long pid) throws IOException {
    return calls.leader(new FileRequest.MendFragment(pid));
  }

  private Recoverable recoverable(long after) throws IOException {
    var rebuildable = new ArrayList<FileHealth>();
    var unavailable = new ArrayList<FileHealth>();
    long next = after;
    do {
      var page = calls.leader(new FileRequest.ListImpaired(next));
      for (var file : page.files()) {
        if (file.state() == FileHealth.State.UNAVAILABLE) {
          unavailable.add(file);
        } else if (!file.missingFragments().isEmpty()) {
          rebuildable.add(file);
        }
      }
      next = page.next();
    } while (next != 0 && rebuildable.size() + unavailable.size() < PAGE_FILES);
    return new Recoverable(rebuildable, unavailable, next);
  }
}
