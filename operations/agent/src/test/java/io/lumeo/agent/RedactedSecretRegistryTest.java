package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.alerts.channel.WebhookChannel;
import io.lumeo.configuration.SecretReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RedactedSecretRegistryTest {
  @TempDir Path directory;

  /// A secret is read on use, so it can change without a reload.
  @Test
  void aChangedSecretIsKnownOnceItIsUsed() throws IOException {
    var configuration =
        AgentFixture.configuration(
            "channels: [{name: c, kind: webhook, url: 'https://example.com/x', secretFile: %s}]"
                .formatted(directory.resolve("key")));
    var source = ((WebhookChannel) configuration.channels().getFirst()).secret().orElseThrow();
    var known = new RedactedSecretRegistry(new SecretReader(_ -> Optional.empty()));

    known.register(configuration);
    assertThat(known.texts()).as("it is not there yet").doesNotContain("sesame");
    assertThatThrownBy(() -> known.secrets().read(source)).isInstanceOf(IOException.class);
    write("sesame");
    known.register(configuration);
    assertThat(known.texts()).contains("sesame");

    write("open");
    assertThat(known.secrets().read(source).reveal()).isEqualTo("open");
    assertThat(known.texts())
        .as("the answer to the one before may come late")
        .contains("open", "sesame");
  }

  private void write(String secret) throws IOException {
    var file = Files.writeString(directory.resolve("key"), secret);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
  }
}
