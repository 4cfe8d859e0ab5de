package io.lumeo.state;

import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A PostgreSQL connection URL, as for `psql`: `postgresql://user@host:port/database`.
///
/// @param port 5432 unless it was named
/// @param user the process's user by default
/// @param options how the connection is encrypted: `sslmode` and the files it needs
public record PostgresAddress(
    String host, int port, String database, Optional<String> user, Map<String, String> options) {
  private static final int DEFAULT_PORT = 5432;
  private static final Pattern LOOPBACK = Pattern.compile("localhost|::1|127(\\.\\d+){3}");
  private static final Set<String> SUPPORTED_OPTIONS =
      Set.of("sslmode", "sslrootcert", "sslcert", "sslkey");

  /// Parses a connection URL.
  ///
  /// @throws IllegalArgumentException if it is invalid; the message omits the URL, which may
  ///   contain a password
  public static PostgresAddress parse(String text) {
    URI uri;
    try {
      uri = new URI(text);
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("is not a valid URL");
    }
    var database = Optional.ofNullable(uri.getPath()).orElse("").replaceFirst("^/", "");
    var user = Optional.ofNullable(uri.getUserInfo());
    if (!"postgresql".equals(uri.getScheme()) || uri.getHost() == null || database.isEmpty()) {
      throw new IllegalArgumentException("does not look like postgresql://user@host/database");
    }
    if (user.filter(name -> name.contains(":")).isPresent()) {
      throw new IllegalArgumentException(
          "must not contain a password, because other users could read it");
    }
    return new PostgresAddress(
        uri.getHost().replaceAll("[\\[\\]]", ""),
        uri.getPort() < 0 ? DEFAULT_PORT : uri.getPort(),
        database,
        user,
        options(uri.getQuery()));
  }

  private static Map<String, String> options(@Nullable String query) {
    var options = new LinkedHashMap<String, String>();
    if (query != null) {
      for (var option : Arrays.asList(query.split("&", -1))) {
        var parts = option.split("=", 2);
        if (parts.length != 2 || !SUPPORTED_OPTIONS.contains(parts[0])) {
          throw new IllegalArgumentException(
              "has an unsupported option; expected sslmode, sslrootcert, sslcert or sslkey");
        }
        options.put(parts[0], parts[1]);
      }
    }
    return Map.copyOf(options);
  }

  /// The options to connect with. Unlike `psql`, Lumeo by default verifies the certificate of a
  /// server on another machine, because the state has password hashes and sessions.
  Map<String, String> effectiveOptions() {
    var all = new HashMap<>(options);
    if (!LOOPBACK.matcher(host).matches()) {
      all.putIfAbsent("sslmode", "verify-full");
    }
    return all;
  }

  /// The JDBC URL.
  String jdbcUrl() {
    return "jdbc:postgresql://%s:%d/%s"
        .formatted(hostInAddress(), port, URLEncoder.encode(database, StandardCharsets.UTF_8));
  }

  @Override
  public String toString() {
    return "postgresql://%s%s%s/%s"
        .formatted(
            user.map(name -> name + "@").orElse(""),
            hostInAddress(),
            port == DEFAULT_PORT ? "" : ":" + port,
            database);
  }

  private String hostInAddress() {
    return host.contains(":") ? "[%s]".formatted(host) : host;
  }
}
