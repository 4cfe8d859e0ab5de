package io.lumeo.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.http.HeaderValidator;
import io.lumeo.s3.S3Exception.Code;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// The rules by which a browser lets pages of other origins use a bucket. The first matching rule
/// applies. They grant no access: every request but a preflight still needs a signature.
record CorsConfig(List<XmlElement> rules) {
  static final String ROOT = "CORSConfiguration";

  private static final int MAX_RULES = 100;
  private static final Set<String> METHODS = Set.of("GET", "HEAD", "PUT", "POST", "DELETE");
  private static final String ORIGIN = "AllowedOrigin";
  private static final String METHOD = "AllowedMethod";
  private static final String HEADER = "AllowedHeader";
  private static final String EXPOSED = "ExposeHeader";
  private static final String MAX_AGE = "MaxAgeSeconds";

  static CorsConfig parse(XmlElement document) throws S3Exception {
    var rules = document.allowOnly("CORSRule").children();
    if (rules.isEmpty() || rules.size() > MAX_RULES) {
      throw XmlElement.malformed("expected 1 to %d rules".formatted(MAX_RULES));
    }
    for (var rule : rules) {
      if (!rule.allowOnly("ID", ORIGIN, METHOD, HEADER, EXPOSED, MAX_AGE).has(ORIGIN)
          || !rule.has(METHOD)) {
        throw XmlElement.malformed("a rule needs an origin and a method");
      }
      for (var field : rule.children()) {
        if (!isValid(field)) {
          throw Code.INVALID_REQUEST.exception(
              "'%s' is not a valid %s".formatted(field.text(), field.name()));
        }
      }
    }
    return new CorsConfig(rules);
  }

  static CorsConfig decode(String stored) throws IOException {
    return parse(XmlElement.parse(new ByteArrayInputStream(stored.getBytes(UTF_8)), ROOT));
  }

  String encode() {
    return new String(toXml().toBytes(), UTF_8);
  }

  XmlBuilder toXml() {
    var document = XmlBuilder.result(ROOT);
    for (var rule : rules) {
      var element = new XmlBuilder(rule.name());
      rule.children().forEach(field -> element.add(field.name(), field.text()));
      document.add(element);
    }
    return document;
  }

  /// The headers that allow a request or its preflight; empty if no rule does.
  Map<String, String> headersFor(S3Request request) {
    var origin = request.header("origin").orElse("");
    var method = request.header("access-control-request-method").orElse(request.method());
    var wanted =
        Stream.of(request.header("access-control-request-headers").orElse("").split(",", -1))
            .map(String::strip)
            .filter(name -> !name.isEmpty())
            .toList();
    return rules.stream()
        .filter(rule ->
            allows(rule, ORIGIN, origin)
                && allows(rule, METHOD, method)
                && wanted.stream().allMatch(name -> allows(rule, HEADER, name)))
        .findFirst()
        .map(rule -> headers(rule, origin, wanted))
        .orElse(Map.of());
  }

  private static Map<String, String> headers(XmlElement rule, String origin, List<String> wanted) {
    boolean isPublic = values(rule, ORIGIN).contains("*");
    var headers = new HashMap<String, String>();
    headers.put("access-control-allow-origin", isPublic ? "*" : origin);
    headers.put("access-control-allow-credentials", isPublic ? "" : "true");
    headers.put("access-control-allow-methods", String.join(", ", values(rule, METHOD)));
    headers.put("access-control-allow-headers", String.join(", ", wanted));
    headers.put("access-control-expose-headers", String.join(", ", values(rule, EXPOSED)));
    headers.put("access-control-max-age", rule.text(MAX_AGE).orElse(""));
    headers.put("vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
    headers.values().removeIf(String::isEmpty);
    return headers;
  }

  private static boolean allows(XmlElement rule, String field, String value) {
    var text = value.toLowerCase(Locale.ROOT);
    return text.matches("[!-~]+")
        && values(rule, field).stream()
            .map(pattern -> pattern.toLowerCase(Locale.ROOT).split("\\*", -1))
            .anyMatch(parts ->
                parts.length == 1
                    ? text.equals(parts[0])
                    : text.startsWith(parts[0])
                        && text.substring(parts[0].length()).endsWith(parts[1]));
  }

  private static boolean isValid(XmlElement field) {
    var text = field.text();
    return switch (field.name()) {
      case ORIGIN, HEADER -> text.indexOf('*') == text.lastIndexOf('*');
      case METHOD -> METHODS.contains(text);
      case EXPOSED -> HeaderValidator.isHeaderName(text.toLowerCase(Locale.ROOT));
      case MAX_AGE -> text.matches("\\d{1,9}");
      default -> true;
    };
  }

  private static List<String> values(XmlElement rule, String field) {
    return rule.all(field).stream().map(XmlElement::text).toList();
  }
}
