package io.lumeo.server;

import io.lumeo.cli.StopSignal;
import io.lumeo.cli.operations.ProcessEnvironment;
import io.lumeo.cli.operations.WarmUp;
import io.lumeo.cluster.network.Credentials;
import io.lumeo.cluster.network.Cryptography;
import io.lumeo.cluster.node.ClusterFolder;
import io.lumeo.cluster.node.LocalCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/// Trains `bucket list` on the S3 of a cluster, and over TLS, for the cache of [its
/// lists][TrainingOfClusterLists].
final class TrainingOfBuckets {
  private static final String VARIABLES = "s3.env";
  private static final String EXPORT = "export ";

  private TrainingOfBuckets() {}

  /// Makes a bucket and a key. Another JVM does, so that the classes for that stay out of the
  /// cache.
  static void prepare(LocalCluster layout) throws IOException {
    var folder = layout.folder().path();
    var out = new StringWriter();
    out.write(EXPORT + "AWS_ENDPOINT_URL=" + layout.s3Urls().getFirst() + "\n");
    var console = Training.printingTo(new PrintWriter(out));
    WarmUp.withSystemIn(folder).commands(console, "access-key create trained");
    var file = Files.writeString(folder.resolve(VARIABLES), out.toString());
    Training.run(
        Main.entries(ProcessEnvironment.real(), Training.silent(), StopSignal.NEVER),
        "client",
        "upload",
        file.toString(),
        "trained/",
        "--dir",
        folder.toString());
  }

  static void list(Path folder) throws IOException {
    var variables = new HashMap<String, String>();
    for (var line : Files.readAllLines(folder.resolve(VARIABLES))) {
      var nameAndValue = line.substring(EXPORT.length()).split("=", 2);
      variables.put(nameAndValue[0], nameAndValue[1]);
    }
    list(variables, folder);
    Cryptography.register();
    var credentials = new ClusterFolder(folder).credentials();
    try (var server = new EmptyBucket(Credentials.load(credentials))) {
      variables.put("AWS_ENDPOINT_URL", server.url());
      variables.put("AWS_CA_BUNDLE", credentials.resolve("authority.pem").toString());
      list(variables, folder);
    }
  }

  private static void list(Map<String, String> variables, Path folder) throws IOException {
    WarmUp.with(variables, folder).commands(Training.silent(), "bucket list s3://trained");
  }
}
