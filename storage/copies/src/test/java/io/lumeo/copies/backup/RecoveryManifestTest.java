package io.lumeo.copies.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.testing.RecordSamples;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class RecoveryManifestTest {
  private static final String FIRST_VERSION =
      """
      {"system":"s","repository":"r","configurationFile":null,"configuration":[],
       "volumes":[{"history":"h","name":"v","tags":[],"quotaBytes":1024,"options":{"replicas":"2"},"mounts":[]}],
       "machine":{"usedBytes":1,"isCopy":false,"omitted":[],"pool":{"blockBytes":65536,
        "options":{"discards":"ignore","zeroNewBlocks":false,"errorIfNoSpace":false,"lowWaterBytes":0,"readOnly":false,
         "noSpaceTimeoutSeconds":%d,"autoExtendStepBytes":0,"autoExtendMaximumBytes":null,"commitPeriodSeconds":1}}}}
      """;

  @Test
  void aManifestIsReadBack() throws IOException {
    for (var manifest : RecordSamples.of(RecoveryManifest.class)) {
      assertThat(RecoveryManifest.decode(manifest.encode())).isEqualTo(manifest);
    }
  }

  @Test
  void theFirstVersionKeepsItsProperties() throws IOException {
    var manifest = decode(FIRST_VERSION.formatted(5));

    assertThat(manifest.volumes().getFirst().values()).hasToString("quota=1K replicas=2");
    assertThat(ofPool(manifest))
        .hasToString("discard=ignore no-space-timeout=5s zero-new-blocks=false");
  }

  @Test
  void theFormerDefaultTimeoutIsNotRestored() throws IOException {
    assertThat(ofPool(decode(FIRST_VERSION.formatted(60))))
        .hasToString("discard=ignore zero-new-blocks=false");
  }

  @Test
  void aLaterVersionIsNotCalledDamaged() {
    assertThatThrownBy(() -> decode("{\"version\":3}"))
        .isInstanceOf(StorageException.Unsupported.class);
  }

  private static RecoveryManifest decode(String json) throws IOException {
    return RecoveryManifest.decode(json.getBytes(UTF_8));
  }

  private static PropertyValues ofPool(RecoveryManifest manifest) {
    return requireNonNull(requireNonNull(manifest.machine()).pool()).values().withoutDefaults();
  }
}
