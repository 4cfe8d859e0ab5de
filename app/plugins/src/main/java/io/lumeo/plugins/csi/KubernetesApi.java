package io.lumeo.plugins.csi;

import io.lumeo.common.json.Json;
import io.lumeo.http.HttpClient;
import io.lumeo.http.TlsCertificateFiles;
import io.lumeo.service.environment.EnvironmentVariables;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The requests to the Kubernetes API server that the driver makes. Objects are JSON trees.
public interface KubernetesApi {
  /// Reads the object at a path such as `/api/v1/persistentvolumes/NAME`.
  @Nullable Object get(String path) throws IOException;

  /// Applies a JSON merge patch (RFC 7386).
  void patch(String path, Map<String, ?> patch) throws IOException;

  /// The API as a pod sees it.
  ///
  /// @param account the directory with `ca.crt` and `token`, which the kubelet renews
  /// @param environment the pod's variables
  record InCluster(Path account, EnvironmentVariables environment) implements KubernetesApi {
    private static final int MAX_OBJECT_BYTES = 4 << 20;

    @Override
    public @Nullable Object get(String path) throws IOException {
      return Json.read(send("GET", path, new byte[0]));
    }

    @Override
    public void patch(String path, Map<String, ?> patch) throws IOException {
      var _ = send("PATCH", path, Json.write(patch));
    }

    private byte[] send(String method, String path, byte[] body) throws IOException {
      var host = environment.get("KUBERNETES_SERVICE_HOST").orElse("kubernetes.default.svc");
      var uri =
          URI.create(
              "https://%s:%s%s"
                  .formatted(
                      host.contains(":") ? "[" + host + "]" : host,
                      environment.get("KUBERNETES_SERVICE_PORT").orElse("443"),
                      path));
      var headers =
          Map.of(
              "Authorization",
              "Bearer " + Files.readString(account.resolve("token")).strip(),
              "Content-Type",
              "application/merge-patch+json");
      var response =
          new HttpClient(
                  Duration.ofSeconds(15),
                  MAX_OBJECT_BYTES,
                  TlsCertificateFiles.trusting(account.resolve("ca.crt")),
                  null)
              .send(method, uri, headers, body);
      if (response.status() != HttpURLConnection.HTTP_OK) {
        throw new IOException(
            "%s %s returned status %d".formatted(method, path, response.status()));
      }
      return response.bytes(MAX_OBJECT_BYTES);
    }
  }
}
