package io.lumeo.service.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.service.OperationResult;
import io.lumeo.service.ServiceFixture;
import org.junit.jupiter.api.Test;

class CopyTargetServiceTest extends ServiceFixture {

  @Test
  void aDryRunRecognizesAnExistingCopy() throws Exception {
    snapshot("monday");
    var backups = new CopyTargetService(context);
    assertThat(backups.copy(at("db@monday"), "b", null, false).copy()).isNotNull();
    assertThat(names("b").isVolumeOrSnapshot("db@monday")).isTrue();
    isDryRun = true;
    assertThat(backups.copy(at("db@monday"), "b", null, false).results())
        .map(OperationResult::status)
        .containsExactly(OperationResult.Status.UP_TO_DATE);
  }
}
