package io.lumeo.cluster.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.certificates.NbdClientCertificate;
import io.lumeo.certificates.NbdClientTrustManager;
import io.lumeo.certificates.PemCodec;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ClusterNbdCertificatesTest {
  private static final Duration DAY = Duration.ofDays(1);

  @TempDir Path dir;
  private final Instant now = Instant.now();

  @Test
  void clusterAndNbdCertificatesAreNotInterchangeable() throws Exception {
    var ca = CertificateAuthority.create(dir.resolve("ca"));
    var node = ca.enroll(PeerIdentity.FIRST_ADMIN, dir.resolve("admin"));
    var client =
        NbdClientCertificate.create(
            "admin,OU=ADMIN,O=" + ca.clusterUuid(),
            DAY,
            (key, name, validFor) -> ca.forNbd().issueClientCertificate(key, name, validFor, now));

    assertThatThrownBy(() -> check(client, node.keyManager().getCertificateChain("0")))
        .isInstanceOf(CertificateException.class);
    for (var issuer : List.of(ca.certificate(), certificate(client, "ca-cert.pem"))) {
      X509Certificate[] chain = {certificate(client, "client-cert.pem"), issuer};
      assertThatThrownBy(() -> node.trustManager().checkClientTrusted(chain, "EC"))
          .isInstanceOf(CertificateException.class);
    }
  }

  @ParameterizedTest
  @EnumSource
  void onlyGatewaysGetServerCertificatesAndAdministratorsClientOnes(PeerIdentity.Role role) {
    var peer = new PeerIdentity(role, "node");

    assertThat(
            RpcAccessPolicy.maySend(peer, new JoinRequest.IssueNbdServerCertificate("", List.of())))
        .isEqualTo(role == PeerIdentity.Role.GATEWAY);
    assertThat(
            RpcAccessPolicy.maySend(peer, new JoinRequest.IssueNbdClientCertificate("", "", DAY)))
        .isEqualTo(role == PeerIdentity.Role.ADMIN);
  }

  private void check(NbdClientCertificate withCa, X509Certificate... chain)
      throws GeneralSecurityException {
    new NbdClientTrustManager(List.of(certificate(withCa, "ca-cert.pem")), List.of(), () -> now)
        .checkClientTrusted(chain, "EC");
  }

  private static X509Certificate certificate(NbdClientCertificate client, String file)
      throws GeneralSecurityException {
    return PemCodec.certificate(client.files().get(file));
  }
}
