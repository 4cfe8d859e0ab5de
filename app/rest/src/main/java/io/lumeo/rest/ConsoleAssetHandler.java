package io.lumeo.rest;

import io.lumeo.http.ApiResponse;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Serves the web console's files from the class path.
///
/// Paths without a dot, and those of a cluster's directories, are console routes and get its one
/// page. Files in `assets/` have a content hash in their names, so browsers may cache them forever.
final class ConsoleAssetHandler {
  private static final String ROOT = "io/lumeo/console/";

  /// Matching takes stack for each segment of a name.
  private static final int MAX_NAME_LENGTH = 255;

  /// A valid file path. No segment starts with a dot, which prevents path traversal.
  private static final Pattern FILE = Pattern.compile("(?:[\\w-][\\w.-]*/)*[\\w-]+(?:\\.[\\w-]+)+");

  private static final Map<String, String> TYPES =
      Map.ofEntries(
          Map.entry("html", "text/html; charset=utf-8"),
          Map.entry("js", "text/javascript; charset=utf-8"),
          Map.entry("css", "text/css; charset=utf-8"),
          Map.entry("json", "application/json"),
          Map.entry("webmanifest", "application/manifest+json"),
          Map.entry("svg", "image/svg+xml"),
          Map.entry("png", "image/png"),
          Map.entry("ico", "image/x-icon"),
          Map.entry("woff2", "font/woff2"),
          Map.entry("txt", "text/plain; charset=utf-8"));

  /// Forbids external resources, inline code and framing.
  private static final String POLICY =
      "default-src 'self'; img-src 'self' data:; object-src 'none'; base-uri 'none';"
          + " form-action 'self'; frame-ancestors 'none'";

  private static final String NOT_BUILT =
      """
      <!doctype html>
      <html lang="en">
      <title>Lumeo</title>
      <h1>The console was not built</h1>
      <p>This build does not include the web console. To add it, run <code>packaging/toolchain/setup node</code> in the checkout and restart Lumeo.
      <p>All features work without it: see <code>%s</code> and the API at <code>/api/v1/openapi.json</code>.
      </html>
      """
          .formatted(RemedyAction.SHOW_HELP.of().command());

  private final ClassLoader files;

  /// File contents, shared by all requests. Missing files are not cached.
  private final Map<String, byte[]> cache = new HashMap<>();

  ConsoleAssetHandler(ClassLoader files) {
    this.files = files;
  }

  /// The response to a GET of the absolute `path`; empty if the file does not exist.
  Optional<ApiResponse> serve(String path) {
    var name = path.substring(1);
    if (!name.contains(".") || name.startsWith("clusters/")) {
      return Optional.of(page());
    }
    return name.length() <= MAX_NAME_LENGTH && FILE.matcher(name).matches()
        ? read(name).map(body -> file(name, body))
        : Optional.empty();
  }

  private ApiResponse page() {
    return read("index.html")
        .map(body -> file("index.html", body))
        .orElseGet(() ->
            withSecurityHeaders(
                ApiResponse.of(404, type("html"), NOT_BUILT.getBytes(StandardCharsets.UTF_8))));
  }

  private static ApiResponse file(String name, byte[] body) {
    var response =
        withSecurityHeaders(
            ApiResponse.of(200, type(name.substring(name.lastIndexOf('.') + 1)), body));
    return response.withHeader(
        "Cache-Control",
        name.startsWith("assets/") ? "public, max-age=31536000, immutable" : "no-cache");
  }

  private static ApiResponse withSecurityHeaders(ApiResponse response) {
    return response
        .withHeader("Content-Security-Policy", POLICY)
        .withHeader("Referrer-Policy", "no-referrer")
        .withHeader("X-Frame-Options", "DENY");
  }

  private static String type(String extension) {
    return TYPES.getOrDefault(extension, "application/octet-stream");
  }

  private synchronized Optional<byte[]> read(String name) {
    return Optional.ofNullable(cache.computeIfAbsent(name, this::load));
  }

  private byte @Nullable [] load(String name) {
    try (var in = files.getResourceAsStream(ROOT + name)) {
      return in == null ? null : in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException("console file " + name + " cannot be read", e);
    }
  }
}
