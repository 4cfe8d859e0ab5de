package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.server.ApiDocument.Operation;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Builds a valid request for each operation from the OpenAPI document and `valid-requests.txt`.
final class ValidRequests {
  private static final Pattern NAMED = Pattern.compile("\\{(\\w+)}");

  private final Map<String, String> particulars = new HashMap<>();
  private final Set<String> unused;
  private final Map<String, String> names;

  /// @param names the values of the `{…}` placeholders
  ValidRequests(Map<String, String> names) throws IOException {
    this.names = names;
    for (var line : TestTables.lines("valid-requests.txt")) {
      var columns = line.split(" +", 3);
      particulars.put(columns[0] + " " + columns[1], columns[2]);
    }
    this.unused = new HashSet<>(particulars.keySet());
  }

  /// Returns the path without a query. Trash and failback paths use different volumes, and
  /// checksums belong to the pool.
  String path(Operation operation) {
    return fill(
        operation
            .path()
            .replace("/trash/{volume}", "/trash/{removed}")
            .replace("/{volume}/failback", "/{replica}/failback")
            .replaceFirst("\\{uuid}(?=/(verify|confirm)$)", "{poolUuid}"),
        ValidRequests::encoded);
  }

  /// Returns the query string including `?`, or an empty string.
  String query(Operation operation) {
    var particular = particular(operation);
    return particular.startsWith("?")
        ? fill(particular.split(" ", 2)[0], ValidRequests::encoded)
        : "";
  }

  /// Returns the body, or an empty string.
  String body(Operation operation) {
    return fill(particular(operation).replaceFirst("^\\?\\S* ?", ""), name -> name);
  }

  private String particular(Operation operation) {
    unused.remove(operation.toString());
    return particulars.getOrDefault(operation.toString(), "");
  }

  /// Returns the lines that were never used.
  Set<String> unused() {
    return unused;
  }

  private String fill(String template, UnaryOperator<String> written) {
    return NAMED
        .matcher(template)
        .replaceAll(named -> {
          var name = names.get(named.group(1));
          assertThat(name).as("what stands for %s in %s", named.group(), template).isNotNull();
          return Matcher.quoteReplacement(written.apply(name));
        });
  }

  static String encoded(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
