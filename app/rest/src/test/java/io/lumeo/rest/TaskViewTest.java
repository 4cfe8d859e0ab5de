package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class TaskViewTest {
  @Test
  void aTaskWaitsUntilItAdvancesOrEnds() {
    var task =
        new TaskView(
            "1",
            "",
            "",
            "",
            TaskView.State.RUNNING,
            1,
            3,
            Instant.EPOCH,
            null,
            "",
            null,
            null,
            null,
            null,
            "retrying");

    assertThat(task.withProgress(1, 3).waiting()).isEqualTo("retrying");
    assertThat(task.withProgress(2, 3).waiting()).isNull();
    assertThat(task.withOutcome(TaskView.State.DONE, Instant.EPOCH, null, null).waiting()).isNull();
  }
}
