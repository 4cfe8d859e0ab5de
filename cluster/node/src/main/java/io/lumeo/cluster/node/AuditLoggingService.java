package io.lumeo.cluster.node;

import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.master.server.Master;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.cluster.protocol.RequestLog.Kind;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.json.JsonTypes;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/// A master service decorator that logs each change request received as leader, with the caller's
/// certificate identity. All clients pass through it, so none can bypass the log. Datanode reports
/// are not logged.
record AuditLoggingService(
    Master master, MasterStateMachine machine, BooleanSupplier isLeader, RequestLog log)
    implements RpcHandler {
  private record AuditEvent(Kind kind, String target, Map<String, ?> details) {}

  @Override
  public CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request) {
    var version =
        isLeader.getAsBoolean() && request instanceof ClusterFileRequest.ApplyChange(_, var change)
            ? versionOf(change)
            : OptionalLong.empty();
    return version.isEmpty()
        ? handle(from, request, "")
        : master
            .fileVersion(version.getAsLong())
            .thenCompose(file -> handle(from, request, file.map(FileVersion::path).orElse("")));
  }

  /// @param versionPath the path of the version that the request names by its ID
  private CompletableFuture<? extends Record> handle(
      PeerIdentity from, ClusterRequest<?> request, String versionPath) {
    var change =
        isLeader.getAsBoolean() && from.role() != PeerIdentity.Role.DATANODE
            ? eventFor(request, versionPath)
            : Optional.<AuditEvent>empty();
    var reply = master.handle(from, request);
    if (change.isEmpty()) {
      return reply;
    }
    var operation =
        request instanceof ClusterFileRequest.ApplyChange(_, var fileChange) ? fileChange : request;
    return reply.whenComplete((_, failure) ->
        log.add(
            new RequestLog.Entry(
                change.get().kind(),
                JsonRecordMapper.enumName(from.role()) + " " + from.id(),
                "rpc",
                JsonTypes.typeName(operation.getClass()).orElseThrow(),
                change.get().target(),
                failure == null
                    ? "done"
                    : JsonRecordMapper.enumName(ClusterException.of(failure).code()),
                change.get().details())));
  }

  private Optional<AuditEvent> eventFor(ClusterRequest<?> request, String versionPath) {
    return switch (request) {
      case ClusterAdminRequest<?> adminRequest -> eventFor(adminRequest);
      case ClusterFileRequest.ApplyChange(_, var change) -> eventFor(change, versionPath);
      case ClusterFileRequest.SealForEncoding _, ClusterFileRequest.Collect _ ->
          audited("", Map.of());
      case ClusterFileRequest.RepairFragment(var pid) -> audited(Long.toString(pid), Map.of());
      default -> Optional.empty();
    };
  }

  private static Optional<AuditEvent> eventFor(ClusterAdminRequest<?> request) {
    return switch (request) {
      case ClusterAdminRequest.Submit(_, var change) -> audited("", Map.of("change", change));
      case ClusterAdminRequest.Salvage it ->
          audited(it.volume(), Map.of("extents", it.pids(), "discard", it.discard()));
      case ClusterAdminRequest.SetSpaceProfile(var replay) -> audited("", Map.of("replay", replay));
      case ClusterAdminRequest.SetMode(var node, var mode) -> audited(node, Map.of("mode", mode));
      case ClusterAdminRequest.RemoveNode(var node) -> audited(node, Map.of());
      case ClusterAdminRequest.Rebalance(var running) -> audited("", Map.of("running", running));
      case ClusterAdminRequest.LimitRepair(var limit) ->
          audited("", Map.of("bytesPerSecond", limit));
      case ClusterAdminRequest.AddMaster(var member) ->
          audited(member.node(), Map.of("member", member));
      case ClusterAdminRequest.RemoveMaster(var node) -> audited(node, Map.of());
      case ClusterAdminRequest.Revoke(var peer) -> audited(peer.id(), Map.of("role", peer.role()));
      case ClusterAdminRequest.ApproveRenewals(var ids) -> audited("", Map.of("requests", ids));
      case ClusterAdminRequest.AcceptClock(var wall) -> audited("", Map.of("time", wall));
      case ClusterAdminRequest.AddToken it ->
          audited("", Map.of("role", it.role(), "validFor", it.validFor()));
      // A backup is audited because it exposes the secrets of all access keys.
      case ClusterAdminRequest.Backup it when it.offset() == 0 -> audited(it.id(), Map.of());
      case ClusterAdminRequest.Restore(var without) when !without.isEmpty() ->
          audited("", Map.of("without", without));
      case ClusterAdminRequest.Adopt it -> audited(it.orphanId(), Map.of("name", it.name()));
      case ClusterAdminRequest.Discard(var found) -> audited(found, Map.of());
      case ClusterAdminRequest.ResumeExpiry _ -> audited("", Map.of());
      case ClusterAdminRequest.Backup _,
          ClusterAdminRequest.ExplainSpace _,
          ClusterAdminRequest.GetChunk _,
          ClusterAdminRequest.GetLeader _,
          ClusterAdminRequest.GetMasterHealth _,
          ClusterAdminRequest.GetTime _,
          ClusterAdminRequest.GetVolumes _,
          ClusterAdminRequest.ListPendingRenewals _,
          ClusterAdminRequest.ReportCertificate _,
          ClusterAdminRequest.HoldBackup _,
          ClusterAdminRequest.ListChunks _,
          ClusterAdminRequest.ListEnrolledPeers _,
          ClusterAdminRequest.ListExtents _,
          ClusterAdminRequest.ListUnreadableExtents _,
          ClusterAdminRequest.ListVolumes _,
          ClusterAdminRequest.PreviewChange _,
          ClusterAdminRequest.Restore _,
          ClusterAdminRequest.ScanSpace _,
          ClusterAdminRequest.ScrubNode _,
          ClusterAdminRequest.GetStatus _ ->
          Optional.empty();
    };
  }

  private Optional<AuditEvent> eventFor(ClusterFileChange change, String versionPath) {
    return switch (change) {
      case ClusterFileChange.SetRule(var rule) -> audited(rule.prefix(), Map.of("rule", rule));
      case ClusterFileChange.SetRuleReplicas(var rule, var existingFiles) ->
          audited(rule.prefix(), Map.of("rule", rule, "existingFiles", existingFiles));
      case ClusterFileChange.RemoveRule(var prefix) -> audited(prefix, Map.of());
      case ClusterFileChange.EnableVersioning(var bucket) -> audited(bucket, Map.of());
      case ClusterFileChange.EndVersioning(var bucket) -> audited(bucket, Map.of());
      // Never the value, which for an access key holds its secret.
      case ClusterFileChange.SetProperty(var key, var before, var after) ->
          audited(
              key, Map.of("is", after == null ? "removed" : before == null ? "new" : "changed"));
      case ClusterFileChange.Put it -> accessed(it.path(), Map.of("etag", it.content().etag()));
      case ClusterFileChange.Copy it -> accessed(it.path(), Map.of("source", it.source()));
      case ClusterFileChange.Delete it -> accessed(it.path(), Map.of());
      case ClusterFileChange.Restore(var path) -> accessed(path, Map.of());
      case ClusterFileChange.BeginUpload it -> accessed(it.path(), Map.of());
      case ClusterFileChange.Purge(var id) -> accessed(versionPath, Map.of("version", id));
      case ClusterFileChange.ConfigureObjectLock(var bucket, var config) ->
          audited(bucket, Map.of("config", config));
      case ClusterFileChange.ConfigureLifecycle(var bucket, var config) ->
          audited(bucket, Map.of("config", config));
      case ClusterFileChange.SetBucketQuota(var bucket, var limitBytes) ->
          audited(bucket, Map.of("limitBytes", limitBytes));
      case ClusterFileChange.SetPublicPrefixes(var bucket, var prefixes) ->
          audited(bucket, Map.of("prefixes", prefixes));
      case ClusterFileChange.PurgeBypassingGovernance(var id) ->
          audited(versionPath, Map.of("version", id));
      case ClusterFileChange.SetLegalHold(var id, var on) ->
          audited(versionPath, Map.of("version", id, "on", on));
      case ClusterFileChange.SetRetention it ->
          Optional.of(
              new AuditEvent(
                  it.bypassGovernance() ? Kind.AUDIT : Kind.ACCESS,
                  versionPath,
                  Map.of("change", it)));
      case ClusterFileChange.SetObjectTags(var id, _) ->
          accessed(versionPath, Map.of("version", id));
      case ClusterFileChange.ExpireObject(var path) -> accessed(path, Map.of());
      case ClusterFileChange.CompleteUpload it ->
          accessed(pathOfUpload(it.upload()), Map.of("etag", it.etag()));
      case ClusterFileChange.AbortUpload it -> accessed(pathOfUpload(it.upload()), Map.of());
      case ClusterFileChange.AppendSpan _,
          ClusterFileChange.CreateSegment _,
          ClusterFileChange.DiscardPendingUpload _,
          ClusterFileChange.DropSegment _,
          ClusterFileChange.ExpireVersions _,
          ClusterFileChange.MoveSpan _,
          ClusterFileChange.PutPart _,
          ClusterFileChange.SealSegment _ ->
          Optional.empty();
    };
  }

  private static OptionalLong versionOf(ClusterFileChange change) {
    return switch (change) {
      case ClusterFileChange.Purge it -> OptionalLong.of(it.version());
      case ClusterFileChange.PurgeBypassingGovernance it -> OptionalLong.of(it.version());
      case ClusterFileChange.SetLegalHold it -> OptionalLong.of(it.version());
      case ClusterFileChange.SetRetention it -> OptionalLong.of(it.version());
      case ClusterFileChange.SetObjectTags it -> OptionalLong.of(it.version());
      default -> OptionalLong.empty();
    };
  }

  private String pathOfUpload(long id) {
    return machine.state().files().upload(id).map(MultipartUpload::path).orElse("");
  }

  private static Optional<AuditEvent> audited(String target, Map<String, ?> details) {
    return Optional.of(new AuditEvent(Kind.AUDIT, target, details));
  }

  private static Optional<AuditEvent> accessed(String path, Map<String, ?> details) {
    return Optional.of(new AuditEvent(Kind.ACCESS, path, details));
  }
}
