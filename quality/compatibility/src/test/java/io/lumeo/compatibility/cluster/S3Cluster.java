package io.lumeo.compatibility.cluster;

import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// An in-process cluster that serves S3 over HTTP on its first gateway and over TLS on its second.
///
/// @param certificate the second gateway's self-signed certificate
public record S3Cluster(InProcessCluster nodes, Path certificate) implements Closeable {
  /// An access key.
  public record Key(String id, String secret) {
    /// Parses the output of `lumeo access-key create`.
    static Key of(ExternalTool.Result created) {
      var values =
          created.expectSuccess().stdout().lines().map(line -> line.split("=", 2)[1]).toList();
      return new Key(values.getFirst(), values.getLast());
    }
  }

  public static S3Cluster start(Path directory) throws IOException {
    return start(directory, "32G");
  }

  /// @param capacity of the only datanode
  static S3Cluster start(Path directory, String capacity) throws IOException {
    var address = LocalCluster.randomLoopback();
    var own = new ClusterAdminDirectory(directory.resolve("c"));
    LocalCluster.create(own, new LocalCluster.ClusterTopology(1, 1, 2, address)).withS3();
    var certificate = directory.resolve("s3.pem");
    var key = directory.resolve("s3.key");
    ExternalTool.of(
            List.of(
                "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
                    .split(" ", -1)))
        .run(
            "-subj",
            "/CN=s3",
            "-addext",
            "subjectAltName=IP:" + address,
            "-out",
            certificate,
            "-keyout",
            key)
        .expectSuccess();
    var second = own.path().resolve("configs/gateway-2.json");
    var settings =
        "{\"s3_address\": \"%s:10202\", \"s3_certificate\": \"%s\", \"s3_key\": \"%s\","
            .formatted(address, certificate, key);
    Files.writeString(second, settings + Files.readString(second).substring(1));
    var first = own.path().resolve("configs/gateway-1.json");
    Files.writeString(
        first, "{\"s3_domain\": \"S3.example.test\"," + Files.readString(first).substring(1));
    for (var node : List.of("master-1", "gateway-1")) {
      var file = own.path().resolve("configs/" + node + ".json");
      Files.writeString(file, "{\"log_dir\": \"../logs\"," + Files.readString(file).substring(1));
    }
    var datanode = own.path().resolve("configs/datanode-1.json");
    Files.writeString(datanode, Files.readString(datanode).replace("32G", capacity));
    var cluster = new S3Cluster(InProcessCluster.start(LocalCluster.open(own)), certificate);
    cluster.lumeo("client rule / --replicas 1").expectSuccess();
    return cluster;
  }

  public String http() {
    return nodes.layout().s3Urls().getFirst();
  }

  public String https() {
    return nodes.layout().s3Urls().getLast();
  }

  /// Returns a log of the master or the first gateway, such as `master-1.audit`.
  public String log(String name) throws IOException {
    return Files.readString(nodes.directory().resolve("logs/" + name + ".jsonl"));
  }

  public ExternalTool.Result lumeo(String line) {
    return InProcessCli.run(
        Stream.concat(Stream.of(line.split(" ", -1)), Stream.of("--dir", nodes.directory()))
            .toArray());
  }

  /// @param arguments of `lumeo access-key create`
  public Key key(String arguments) {
    return Key.of(lumeo("access-key create " + arguments));
  }

  /// A program that has a key in its environment.
  public static ExternalTool client(Key key, String... command) {
    return ExternalTool.of(List.of(command))
        .within(TestTimeouts.LONG_JOB)
        .with("AWS_ACCESS_KEY_ID", key.id())
        .with("AWS_SECRET_ACCESS_KEY", key.secret())
        .with("no_proxy", "*");
  }

  @Override
  public void close() throws IOException {
    nodes.close();
  }
}
