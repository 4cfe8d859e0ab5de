package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.alerts.channel.Secret;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.testing.RecordCopy;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The S3 client verifies the server's certificate chain and host name.
class BucketOverTlsTest {
  @TempDir Path directory;

  @Test
  void itsAuthorityAndItsNameMustBeRight() throws IOException, GeneralSecurityException {
    var ours = certificates("ours");
    var others = certificates("others");
    try (var server = new EmptyBucket(NodeCredentials.load(ours))) {
      assertThat(list(server.url(), ours)).isEmpty();

      assertThatThrownBy(() -> list(server.url(), others))
          .isInstanceOf(StorageException.Denied.class)
          .hasMessageContaining("is not trusted");
      var address = InetAddress.getByName("localhost").getHostAddress();
      var byAddress =
          server.url().replace("localhost", address.contains(":") ? "[" + address + "]" : address);
      assertThatThrownBy(() -> list(byAddress, ours))
          .isInstanceOf(StorageException.Denied.class)
          .hasMessageMatching("(?i).*is not trusted .*(subject ?alt|match).*");
    }
  }

  @Test
  void aRepositoryWithItsOwnKeyGetsNoCredentialsOfTheProcess() throws Exception {
    var trusted = certificates("ours");
    var variables =
        Map.of(
            "AWS_CA_BUNDLE",
            trusted.resolve("authority.pem").toString(),
            "AWS_ACCESS_KEY_ID",
            "ambient",
            "AWS_SESSION_TOKEN",
            "ambient");
    try (var server = new EmptyBucket(NodeCredentials.load(trusted))) {
      var settings =
          RecordCopy.of(RepositorySettings.at("s3:" + server.url() + "/backups"))
              .set(RepositorySettings::accessKeyId)
              .to(Optional.of("own"))
              .set(RepositorySettings::secretAccessKey)
              .to(Optional.of(new SecretSource.Written(Secret.of("secret"))))
              .build();
      try (var session =
          new RepositorySession(
              settings,
              false,
              new SecretReader(name -> Optional.ofNullable(variables.get(name))),
              new BackupCatalog(directory, _ -> {}),
              InstantSource.system())) {
        assertThat(session.store().list("")).isEmpty();
      }
      assertThat(server.received()).contains("Credential=own/").doesNotContain("ambient");
    }
  }

  private Path certificates(String cluster) throws IOException {
    var shape = new LocalCluster.ClusterTopology(1, 1, 1, LocalCluster.randomLoopback());
    return LocalCluster.create(new ClusterAdminDirectory(directory.resolve(cluster)), shape)
        .directory()
        .credentials();
  }

  private static List<ObjectStore.ObjectSummary> list(String url, Path trusted)
      throws StorageException {
    var variables =
        Map.of(
            "AWS_ENDPOINT_URL",
            url,
            "AWS_CA_BUNDLE",
            trusted.resolve("authority.pem").toString(),
            "AWS_ACCESS_KEY_ID",
            "id",
            "AWS_SECRET_ACCESS_KEY",
            "secret");
    try (var store =
        ObjectStores.open(
            "s3://backups",
            name -> Optional.ofNullable(variables.get(name)),
            RateLimiter.unlimited())) {

      return store.list("");
    }
  }
}
