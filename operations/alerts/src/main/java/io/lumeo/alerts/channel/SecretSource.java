package io.lumeo.alerts.channel;

import java.nio.file.Path;

/// The source of a secret. It is read when it is used, so that a changed password needs no reload.
public sealed interface SecretSource {
  /// The first line of a file.
  record InFile(Path file) implements SecretSource {}

  /// A variable of the process's environment.
  record InEnvironment(String name) implements SecretSource {}

  /// In the configuration itself; only for addresses, which are not always secret.
  record Written(Secret secret) implements SecretSource {}
}
