package io.lumeo.configuration;

import io.lumeo.alerts.channel.Secret;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.common.text.EditedText;
import io.lumeo.common.text.UndecodableTextException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/// Reads the secrets that the configuration refers to, from files and environment variables.
/// Thread-safe.
public final class SecretReader {
  private static final int MAX_BYTES = 16 << 10;

  private final Function<String, Optional<String>> environment;
  private final Consumer<Secret> listener;

  /// Secrets of a process.
  ///
  /// @param environment the value of a variable, if it is set
  public SecretReader(Function<String, Optional<String>> environment) {
    this(environment, _ -> {});
  }

  private SecretReader(Function<String, Optional<String>> environment, Consumer<Secret> listener) {
    this.environment = environment;
    this.listener = listener;
  }

  /// Returns a reader that also reports each secret to `other`, so that it can be redacted.
  public SecretReader withListener(Consumer<Secret> other) {
    return new SecretReader(environment, listener.andThen(other));
  }

  /// An environment variable of the process, for libraries that find their secrets themselves.
  public Optional<String> variable(String name) {
    return environment.apply(name);
  }

  /// Reads a secret.
  ///
  /// @throws IOException if it is missing, empty, not UTF-8 or world-readable; the message never
  ///   contains the secret
  public Secret read(SecretSource source) throws IOException {
    try {
      var secret = find(source);
      listener.accept(secret);
      return secret;
    } catch (UndecodableTextException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private Secret find(SecretSource source) throws IOException {
    return switch (source) {
      case SecretSource.Written(var secret) -> secret;
      case SecretSource.InEnvironment(var name) ->
          Secret.of(
              environment
                  .apply(name)
                  .filter(text -> !text.isEmpty())
                  .orElseThrow(() ->
                      new IOException(
                          ("environment variable %s is not set; set it for the agent, or"
                                  + " use a file")
                              .formatted(name))));
      case SecretSource.InFile(var file) -> fromFile(file);
    };
  }

  private static Secret fromFile(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      throw new IOException("cannot read a secret from %s: not a file".formatted(file));
    }
    if (Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ)) {
      throw new IOException(
          "secret file %s is world-readable; restrict it with chmod o=".formatted(file));
    }
    if (Files.size(file) > MAX_BYTES) {
      throw new IOException("%s is too large for a secret".formatted(file));
    }
    return firstLine(file, EditedText.read(file));
  }

  private static Secret firstLine(Path file, String text) throws IOException {
    return Secret.of(
        text.lines()
            .findFirst()
            .filter(line -> !line.isEmpty())
            .orElseThrow(() ->
                new IOException("the first line of secret file %s is empty".formatted(file))));
  }
}
