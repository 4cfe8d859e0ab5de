package io.lumeo.cluster.network;

import static io.lumeo.cluster.protocol.Peer.Role.ADMIN;
import static io.lumeo.cluster.protocol.Peer.Role.ANONYMOUS;
import static io.lumeo.cluster.protocol.Peer.Role.DATANODE;
import static io.lumeo.cluster.protocol.Peer.Role.GATEWAY;
import static io.lumeo.cluster.protocol.Peer.Role.MASTER;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.DatanodeProperties;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.S3Properties;

/// Defines which roles may send and serve each request. An administrator may act as a gateway to
/// read and replicate snapshots.
final class Roles {
  private Roles() {}

  static boolean maySend(Peer from, Request<?> request) {
    var role = from.role();
    boolean gateway = role == GATEWAY || role == ADMIN;
    return switch (request) {
      case DatanodeRequest.Mutation _, DatanodeRequest.Flush _ -> gateway;
      case DatanodeRequest.Prepare _,
          DatanodeRequest.Sync _,
          DatanodeRequest.SyncFragment _,
          DatanodeRequest.CheckRows _,
          DatanodeRequest.Delete _,
          DatanodeRequest.Provision _,
          DatanodeRequest.CheckHistory _,
          GatewayRequest<?> _ ->
          role == MASTER;
      case DatanodeRequest<?> _, JoinRequest.Reissue _, AdminRequest.ListEnrolled _ ->
          role != ANONYMOUS;
      case MasterRequest.Heartbeat beat -> from.equals(new Peer(DATANODE, beat.status().node()));
      case MasterRequest.Renew renew -> isGateway(from, renew.status());
      case MasterRequest.Acquire acquire -> isGateway(from, acquire.gateway());
      case MasterRequest<?> _, AdminRequest.ListVolumes _ -> gateway;
      case AdminRequest<?> _ -> role == ADMIN || role == MASTER;
      case FileRequest<?> file ->
          role == ADMIN
              || role == MASTER
              || (role == GATEWAY && isForGateways(file))
              || (role == DATANODE && isForDatanode(from.id(), file));
      case JoinRequest.Join _ -> true;
    };
  }

  static boolean mayAnswer(Peer.Role role, Request<?> request) {
    return switch (request) {
      case DatanodeRequest<?> _ -> role == DATANODE;
      case GatewayRequest<?> _ -> role == GATEWAY || role == ADMIN;
      case MasterRequest<?> _, AdminRequest<?> _, FileRequest<?> _, JoinRequest _ -> role == MASTER;
    };
  }

  /// A gateway serves files and buckets. It may fetch an access key to verify a signature, but
  /// cannot list keys or change keys or rules.
  private static boolean isForGateways(FileRequest<?> request) {
    return switch (request) {
      case FileRequest.Change(_, FileChange.SetRule _),
          FileRequest.Change(_, FileChange.RemoveRule _) ->
          false;
      case FileRequest.Change(_, FileChange.SetProperty change) ->
          change.key().startsWith(S3Properties.BUCKET)
              || change.key().startsWith(S3Properties.VERSIONING);
      case FileRequest.ListProperties page -> page.prefix().startsWith(S3Properties.BUCKET);
      default -> true;
    };
  }

  private static boolean isForDatanode(String node, FileRequest<?> request) {
    var own = DatanodeProperties.counters(node);
    return switch (request) {
      case FileRequest.GetProperty(var key) -> key.equals(own);
      case FileRequest.Change(_, FileChange.SetProperty change) -> change.key().equals(own);
      default -> false;
    };
  }

  private static boolean isGateway(Peer from, MasterRequest.GatewayStatus status) {
    return from.role() == ADMIN || from.equals(new Peer(GATEWAY, status.node()));
  }
}
