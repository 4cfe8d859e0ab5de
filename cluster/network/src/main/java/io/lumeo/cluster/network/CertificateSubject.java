package io.lumeo.cluster.network;

import io.lumeo.certificates.CertificateSerial;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/// The subject of a node certificate: `CN=` the node, `OU=` its role, `O=` the cluster uuid.
///
/// @param revocations see [io.lumeo.cluster.protocol.status.EnrolledPeer]; stored in the high bits
///   of the serial number
record CertificateSubject(PeerIdentity peer, String cluster, int revocations) {

  /// Ids that need no escaping in a distinguished name, log line or file name.
  private static final String ID = "[A-Za-z0-9][A-Za-z0-9._@-]{0,62}";

  private static final Pattern NAME =
      Pattern.compile("CN=(" + ID + "),OU=(MASTER|DATANODE|GATEWAY|ADMIN),O=([0-9a-f-]{36})");

  static CertificateSubject of(X509Certificate certificate) throws CertificateException {
    var name = NAME.matcher(certificate.getSubjectX500Principal().getName());
    if (!name.matches()) {
      throw new CertificateException("the certificate's subject is not a cluster node");
    }
    return new CertificateSubject(
        new PeerIdentity(PeerIdentity.Role.valueOf(name.group(2)), name.group(1)),
        name.group(3),
        CertificateSerial.revocationsOf(certificate.getSerialNumber()));
  }

  /// Refuses a peer that no certificate can name.
  static void validate(PeerIdentity peer) throws ClusterException {
    if (!peer.id().matches(ID) || peer.role() == PeerIdentity.Role.ANONYMOUS) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          "a node needs a role, and an id of 1 to 63 letters, digits, '.', '_', '@' and '-' that begins with a letter or digit");
    }
  }

  EnrolledPeer holder() {
    return new EnrolledPeer(peer, revocations);
  }

  X500Principal principal() {
    return new X500Principal("CN=%s,OU=%s,O=%s".formatted(peer.id(), peer.role(), cluster));
  }
}
