package io.lumeo.configuration.syntax;

import io.lumeo.common.text.UrlCredentialMasker;
import io.lumeo.configuration.Configuration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/// Masks secrets in a configuration's text with `***`, keeping its lines.
///
/// Two passes: first the values of confidential keys; then, line by line, anything that looks like
/// a named secret, also in comments and arguments.
public final class SecretMasker {
  private static final String MASKED = "***";

  /// A secret-like name and its value. Names of files and variables are not secrets.
  private static final Pattern NAMED =
      Pattern.compile(
          "(?i)((?:password|passwd|passphrase|secret|token|credentials?|api[-_]?key)[\"']?\\s*[:=]\\s*)"
              + "(?!env:)(\"[^\"]*\"|'[^']*'|[^\\s,\\]}]+)");

  private static final Pattern USER_IN_ADDRESS = Pattern.compile("(://)[^/@\\s]+@");

  private SecretMasker() {}

  public static String mask(ConfigSourceFile source) {
    var masked = UrlCredentialMasker.mask(maskKnown(source));
    masked = NAMED.matcher(masked).replaceAll("$1" + MASKED);
    return USER_IN_ADDRESS.matcher(masked).replaceAll("$1" + MASKED + "@");
  }

  /// Returns whether the text contains a secret-like name with a value.
  public static boolean containsSecret(String text) {
    return NAMED.matcher(text).find();
  }

  private static String maskKnown(ConfigSourceFile source) {
    var found = new ArrayList<YamlNode.Scalar>();
    // Errors are ignored: the second pass handles text that cannot be parsed.
    BoundedYamlParser.parse(source, new ArrayList<>())
        .ifPresent(root -> Configuration.SECTION.findConfidential(root, found::add));
    return replace(source.text(), found);
  }

  /// Replaces from the end, so that the remaining offsets stay valid.
  private static String replace(String text, List<YamlNode.Scalar> found) {
    var masked = new StringBuilder(text);
    found.stream()
        .distinct() // an alias shows the same place twice
        .filter(scalar -> !scalar.text().startsWith("env:"))
        .sorted(Comparator.comparingInt(YamlNode.Scalar::start).reversed())
        .forEach(scalar -> {
          var start = text.offsetByCodePoints(0, scalar.start());
          var end = text.offsetByCodePoints(start, scalar.end() - scalar.start());
          var lines = text.substring(start, end).chars().filter(c -> c == '\n').count();
          masked.replace(start, end, MASKED + "\n".repeat((int) lines));
        });
    return masked.toString();
  }
}
