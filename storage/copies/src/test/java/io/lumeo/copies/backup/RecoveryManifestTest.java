package io.lumeo.copies.backup;

import static io.lumeo.storage.property.PropertyTable.NO_SPACE_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.copies.backup.RecoveryManifest.PoolProperties;
import io.lumeo.storage.property.PropertyValues;
import org.junit.jupiter.api.Test;

class RecoveryManifestTest {
  @Test
  void aRecoveredPoolHasATimeoutOnlyIfThatWasChosen() {
    var minute = PropertyValues.of(NO_SPACE_TIMEOUT, 60L);
    var hour = PropertyValues.of(NO_SPACE_TIMEOUT, 3600L);

    assertThat(PoolProperties.of(65_536, minute).restorable()).isEqualTo(minute);
    assertThat(new PoolProperties(65_536, hour, null).restorable()).isEqualTo(hour);
    assertThat(new PoolProperties(65_536, minute, null).restorable().has(NO_SPACE_TIMEOUT))
        .isFalse();
  }
}
