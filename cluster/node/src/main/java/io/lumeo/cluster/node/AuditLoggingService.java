package io.lumeo.cluster.node;

import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.cluster.protocol.RequestLog.Kind;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.json.JsonRecordMapper;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/// A master service decorator that logs each change request received as leader, with the caller's
/// certificate identity. All clients pass through it, so none can bypass the log. Datanode reports
/// are not logged.
record AuditLoggingService(
    RpcHandler master, MasterStateMachine machine, BooleanSupplier isLeader, RequestLog log)
    implements RpcHandler {
  private record AuditEvent(Kind kind, String target, Map<String, ?> details) {}

  @Override
  public CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request) {
    var change =
        isLeader.getAsBoolean() && from.role() != PeerIdentity.Role.DATANODE
            ? eventFor(request)
            : Optional.<AuditEvent>empty();
    var reply = master.handle(from, request);
    if (change.isEmpty()) {
      return reply;
    }
    var operation =
        request instanceof FileRequest.ApplyChange(_, var fileChange) ? fileChange : request;
    return reply.whenComplete((_, failure) ->
        log.add(
            new RequestLog.Entry(
                change.get().kind(),
                JsonRecordMapper.enumName(from.role()) + " " + from.id(),
                "rpc",
                JsonRecordMapper.typeName(operation.getClass()).orElseThrow(),
                change.get().target(),
                failure == null
                    ? "done"
                    : JsonRecordMapper.enumName(ClusterException.of(failure).code()),
                change.get().details())));
  }

  private Optional<AuditEvent> eventFor(ClusterRequest<?> request) {
    return switch (request) {
      case AdminRequest<?> adminRequest -> eventFor(adminRequest);
      case FileRequest.ApplyChange(_, var change) -> eventFor(change);
      case FileRequest.SealForEncoding _, FileRequest.Collect _ -> audited("", Map.of());
      case FileRequest.RepairFragment(var pid) -> audited(Long.toString(pid), Map.of());
      default -> Optional.empty();
    };
  }

  private static Optional<AuditEvent> eventFor(AdminRequest<?> request) {
    return switch (request) {
      case AdminRequest.Submit(_, var change) -> audited("", Map.of("change", change));
      case AdminRequest.Salvage it ->
          audited(it.volume(), Map.of("extents", it.pids(), "discard", it.discard()));
      case AdminRequest.SetSpaceProfile(var replay) -> audited("", Map.of("replay", replay));
      case AdminRequest.SetMode(var node, var mode) -> audited(node, Map.of("mode", mode));
      case AdminRequest.RemoveNode(var node) -> audited(node, Map.of());
      case AdminRequest.Rebalance(var running) -> audited("", Map.of("running", running));
      case AdminRequest.LimitRepair(var limit) -> audited("", Map.of("bytesPerSecond", limit));
      case AdminRequest.AddMaster(var member) -> audited(member.node(), Map.of("member", member));
      case AdminRequest.RemoveMaster(var node) -> audited(node, Map.of());
      case AdminRequest.Revoke(var peer) -> audited(peer.id(), Map.of("role", peer.role()));
      case AdminRequest.AddToken it ->
          audited("", Map.of("role", it.role(), "validFor", it.validFor()));
      // A backup is audited because it exposes the secrets of all access keys.
      case AdminRequest.Backup it when it.offset() == 0 -> audited(it.id(), Map.of());
      case AdminRequest.Restore(var without) when !without.isEmpty() ->
          audited("", Map.of("without", without));
      case AdminRequest.Adopt it -> audited(it.orphanId(), Map.of("name", it.name()));
      case AdminRequest.Discard(var found) -> audited(found, Map.of());
      case AdminRequest.Backup _,
          AdminRequest.ExplainSpace _,
          AdminRequest.GetChunk _,
          AdminRequest.GetVolumes _,
          AdminRequest.HoldBackup _,
          AdminRequest.ListChunks _,
          AdminRequest.ListEnrolledPeers _,
          AdminRequest.ListExtents _,
          AdminRequest.ListUnreadableExtents _,
          AdminRequest.ListVolumes _,
          AdminRequest.PreviewChange _,
          AdminRequest.Restore _,
          AdminRequest.ScanSpace _,
          AdminRequest.ScrubNode _,
          AdminRequest.GetStatus _ ->
          Optional.empty();
    };
  }

  private Optional<AuditEvent> eventFor(FileChange change) {
    return switch (change) {
      case FileChange.SetRule(var rule) -> audited(rule.prefix(), Map.of("rule", rule));
      case FileChange.RemoveRule(var prefix) -> audited(prefix, Map.of());
      case FileChange.EnableVersioning(var bucket) -> audited(bucket, Map.of());
      case FileChange.EndVersioning(var bucket) -> audited(bucket, Map.of());
      // Never the value, which for an access key holds its secret.
      case FileChange.SetProperty(var key, var before, var after) ->
          audited(
              key, Map.of("is", after == null ? "removed" : before == null ? "new" : "changed"));
      case FileChange.Put it -> accessed(it.path(), Map.of("etag", it.content().etag()));
      case FileChange.Copy it -> accessed(it.path(), Map.of("source", it.source()));
      case FileChange.Delete it -> accessed(it.path(), Map.of());
      case FileChange.Restore(var path) -> accessed(path, Map.of());
      case FileChange.BeginUpload it -> accessed(it.path(), Map.of());
      case FileChange.Purge(var id) -> accessed(pathOfVersion(id), Map.of("version", id));
      case FileChange.CompleteUpload it ->
          accessed(pathOfUpload(it.upload()), Map.of("etag", it.etag()));
      case FileChange.AbortUpload it -> accessed(pathOfUpload(it.upload()), Map.of());
      case FileChange.AppendSpan _,
          FileChange.CreateSegment _,
          FileChange.DiscardPendingUpload _,
          FileChange.DropSegment _,
          FileChange.ExpireVersions _,
          FileChange.MoveSpan _,
          FileChange.PutPart _,
          FileChange.SealSegment _ ->
          Optional.empty();
    };
  }

  private String pathOfVersion(long id) {
    return machine.state().files().version(id).map(FileVersion::path).orElse("");
  }

  private String pathOfUpload(long id) {
    var upload = machine.state().files().parts(id, MultipartUpload.MAX_PARTS).upload();
    return upload == null ? "" : upload.path();
  }

  private static Optional<AuditEvent> audited(String target, Map<String, ?> details) {
    return Optional.of(new AuditEvent(Kind.AUDIT, target, details));
  }

  private static Optional<AuditEvent> accessed(String path, Map<String, ?> details) {
    return Optional.of(new AuditEvent(Kind.ACCESS, path, details));
  }
}
