package io.lumeo.benchmarks.s3;

import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A cluster that serves S3 over HTTP.
public interface S3ClusterUnderTest extends Closeable {
  /// The address of a cluster, and an access key that may create buckets.
  record Endpoint(URI url, String keyId, String secret) {
    /// Takes the key from the output of `lumeo access-key create`.
    static Endpoint of(URI url, String variables) {
      var key = variables.lines().map(line -> line.substring(line.indexOf('=') + 1)).toList();
      return new Endpoint(url, key.getFirst(), key.getLast());
    }

    /// Returns an rclone command line in which `:s3:` is this endpoint.
    List<String> rclone(String... arguments) {
      var command =
          new ArrayList<>(
              List.of(
                  "env",
                  "--ignore-environment",
                  "PATH=" + System.getenv("PATH"),
                  "RCLONE_S3_PROVIDER=Other",
                  "RCLONE_S3_ENDPOINT=" + url,
                  "RCLONE_S3_ACCESS_KEY_ID=" + keyId,
                  "RCLONE_S3_SECRET_ACCESS_KEY=" + secret,
                  "rclone",
                  "--config=/dev/null"));
      command.addAll(List.of(arguments));
      return command;
    }
  }

  String name();

  /// Creates the cluster and waits until it is ready.
  Endpoint start() throws IOException, InterruptedException;

  /// Returns all processes of the running cluster.
  List<Long> pids() throws IOException;

  /// Returns the command that uploads a file to the benchmark's bucket.
  default List<String> uploadCommand(Endpoint endpoint, Path file, String key) {
    return endpoint.rclone(
        "copyto", file.toString(), ":s3:" + S3BenchmarkClient.BUCKET + "/" + key);
  }

  /// Returns the command that mounts the benchmark's bucket until it is terminated.
  default List<String> mountCommand(Endpoint endpoint, Path directory) {
    return endpoint.rclone("mount", ":s3:" + S3BenchmarkClient.BUCKET, directory.toString());
  }
}
