package io.lumeo.cluster.network;

import static io.lumeo.cluster.protocol.PeerIdentity.Role.ADMIN;
import static io.lumeo.cluster.protocol.PeerIdentity.Role.ANONYMOUS;
import static io.lumeo.cluster.protocol.PeerIdentity.Role.DATANODE;
import static io.lumeo.cluster.protocol.PeerIdentity.Role.GATEWAY;
import static io.lumeo.cluster.protocol.PeerIdentity.Role.MASTER;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodePropertyKeys;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;

/// Defines which roles may send and serve each request. An administrator may act as a gateway to
/// read and replicate snapshots.
final class RpcAccessPolicy {
  private RpcAccessPolicy() {}

  static boolean maySend(PeerIdentity from, ClusterRequest<?> request) {
    var role = from.role();
    boolean gateway = role == GATEWAY || role == ADMIN;
    return switch (request) {
      case DatanodeRequest.Mutation _,
          DatanodeRequest.Flush _,
          GatewayRequest.ReadVolume _,
          GatewayRequest.HandOverLease _,
          GatewayRequest.YieldLease _ ->
          gateway;
      case DatanodeRequest.PrepareReplicas _,
          DatanodeRequest.Resync _,
          DatanodeRequest.ResyncFragment _,
          DatanodeRequest.VerifyStripe _,
          DatanodeRequest.DeleteReplicas _,
          DatanodeRequest.SetProvisioning _,
          DatanodeRequest.CheckHistory _,
          GatewayRequest<?> _ ->
          role == MASTER;
      case DatanodeRequest<?> _,
          JoinRequest.RenewCertificate _,
          ClusterAdminRequest.ListEnrolledPeers _ ->
          role != ANONYMOUS;
      case ClusterAdminRequest.ReportCertificate report ->
          role != ANONYMOUS && from.equals(report.peer());
      case MasterRequest.Heartbeat beat ->
          from.equals(new PeerIdentity(DATANODE, beat.status().node()));
      case MasterRequest.RenewLeases renew -> isGateway(from, renew.status());
      case MasterRequest.AcquireLease acquire -> isGateway(from, acquire.gateway());
      case MasterRequest<?> _,
          ClusterAdminRequest.ListVolumes _,
          ClusterAdminRequest.GetVolumes _ ->
          gateway;
      case ClusterAdminRequest.Submit(_, ClusterVolumeChange.SetHolders _) ->
          gateway || role == MASTER;
      case ClusterAdminRequest<?> _ -> role == ADMIN || role == MASTER;
      case ClusterFileRequest<?> file ->
          role == ADMIN
              || role == MASTER
              || (role == GATEWAY && isForGateways(file))
              || (role == DATANODE && isForDatanode(from.id(), file));
      case JoinRequest.IssueNbdServerCertificate _ -> role == GATEWAY;
      case JoinRequest.IssueNbdClientCertificate _ -> role == ADMIN;
      case JoinRequest.Join _ -> true;
      // The id of an anonymous peer is its address, which the administrator is shown.
      case JoinRequest.RenewExpiredCertificate _ -> role == ANONYMOUS;
    };
  }

  static boolean mayServe(PeerIdentity.Role role, ClusterRequest<?> request) {
    return switch (request) {
      case DatanodeRequest<?> _ -> role == DATANODE;
      case GatewayRequest<?> _ -> role == GATEWAY || role == ADMIN;
      case MasterRequest<?> _, ClusterAdminRequest<?> _, ClusterFileRequest<?> _, JoinRequest _ ->
          role == MASTER;
    };
  }

  /// A gateway serves files and buckets. It may fetch an access key to verify a signature, but
  /// cannot list keys or change keys, rules, quotas or public prefixes.
  private static boolean isForGateways(ClusterFileRequest<?> request) {
    return switch (request) {
      case ClusterFileRequest.ApplyChange(_, ClusterFileChange.SetRule _),
          ClusterFileRequest.ApplyChange(_, ClusterFileChange.SetRuleReplicas _),
          ClusterFileRequest.ApplyChange(_, ClusterFileChange.SetBucketQuota _),
          ClusterFileRequest.ApplyChange(_, ClusterFileChange.SetPublicPrefixes _),
          ClusterFileRequest.ApplyChange(_, ClusterFileChange.RemoveRule _) ->
          false;
      case ClusterFileRequest.ApplyChange(_, ClusterFileChange.SetProperty change) ->
          change.key().startsWith(S3PropertyKeys.BUCKET)
              || change.key().startsWith(S3PropertyKeys.VERSIONING)
              || change.key().startsWith(S3PropertyKeys.CORS);
      case ClusterFileRequest.ListProperties page ->
          page.prefix().startsWith(S3PropertyKeys.BUCKET);
      default -> true;
    };
  }

  private static boolean isForDatanode(String node, ClusterFileRequest<?> request) {
    var own = DatanodePropertyKeys.counters(node);
    return switch (request) {
      case ClusterFileRequest.GetProperty(var key) -> key.equals(own);
      case ClusterFileRequest.ApplyChange(_, ClusterFileChange.SetProperty change) ->
          change.key().equals(own);
      default -> false;
    };
  }

  private static boolean isGateway(PeerIdentity from, MasterRequest.GatewayStatus status) {
    return from.role() == ADMIN || from.equals(new PeerIdentity(GATEWAY, status.node()));
  }
}
