package io.lumeo.agent;

import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.common.supervisor.IsolatedTaskRunner;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.StateDatabaseSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;

/// The secret values to redact from the audit log, collected when a configuration is applied and
/// whenever one is read. Old values stay, since a late response may contain them. Thread-safe.
public final class RedactedSecretRegistry {
  private final SecretReader secrets;
  private final IsolatedTaskRunner<SecretSource> reads =
      new IsolatedTaskRunner<>("secret", Duration.ofSeconds(2));
  private final Set<String> texts = ConcurrentHashMap.newKeySet();

  /// Starts with no secrets.
  public RedactedSecretRegistry(SecretReader secrets) {
    this.secrets = secrets.withListener(secret -> texts.add(secret.reveal()));
  }

  /// The values to redact.
  public Set<String> texts() {
    return Set.copyOf(texts);
  }

  /// A secret reader that adds each value it reads to this set.
  public SecretReader secrets() {
    return secrets;
  }

  /// Reads the secrets that a configuration names. An unreadable one cannot leak, and is skipped.
  /// So is one on a mount that hangs: every later read registers it too.
  public void register(Configuration configuration) {
    reads.run(sources(configuration).toList(), this::read);
  }

  private void read(SecretSource source) {
    try {
      secrets.read(source);
    } catch (IOException notThere) {
      // The code that needs it reports the error, with the file name.
    }
  }

  static Stream<SecretSource> sources(Configuration configuration) {
    return Stream.of(
            configuration.database().flatMap(StateDatabaseSettings::password).stream(),
            configuration.policies().stream().map(PolicySettings::ping).flatMap(Optional::stream),
            configuration.allRepositories().stream()
                .flatMap(backups ->
                    Stream.concat(backups.password().stream(), backups.secretAccessKey().stream())),
            configuration.channels().stream().flatMap(NotificationChannel::secrets))
        .flatMap(Function.identity());
  }
}
