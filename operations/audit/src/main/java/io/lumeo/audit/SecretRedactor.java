package io.lumeo.audit;

import io.lumeo.common.text.UrlCredentialMasker;
import java.util.Collection;
import java.util.Comparator;
import java.util.function.Supplier;

/// Removes secrets from text before it is recorded.
@FunctionalInterface
public interface SecretRedactor {
  /// The text without its secrets.
  String redact(String text);

  /// Returns a redactor that changes nothing.
  static SecretRedactor none() {
    return text -> text;
  }

  /// Returns a redactor that replaces the currently known secrets and all URL credentials with
  /// `***`.
  static SecretRedactor of(Supplier<? extends Collection<String>> secrets) {
    return text -> {
      var redacted = text;
      // The longer first: one secret may begin with another.
      for (var secret :
          secrets.get().stream()
              .filter(any -> !any.isEmpty())
              .sorted(Comparator.comparingInt(String::length).reversed())
              .toList()) {
        redacted = redacted.replace(secret, "***");
      }
      return UrlCredentialMasker.mask(redacted);
    };
  }
}
