package io.lumeo.storage.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.problem.RemedyAction;
import java.util.List;
import org.junit.jupiter.api.Test;

class RemedyCommandTargetTest {
  @Test
  void theCommandsOfAReasonReachTheirSystem() {
    var target =
        new RemedyCommandTarget(
            List.of("--system", "db1", "--config", "/$1.yaml"), new HostShell("me@db1", true));
    var health =
        new HealthStatus(
            HealthStatus.State.DEGRADED,
            "'web' lags",
            RemedyAction.RUN_PROGRAM
                .of("lvchange --refresh vg/web")
                .withInstruction("run `{command}`"),
            RemedyAction.REPAIR_LVM_POOL.of("vg/p"));

    assertThat(target.reasonOf(health))
        .isEqualTo(
            "'web' lags; run `ssh me@db1 'sudo lvchange --refresh vg/web'`; repair-lvm-pool vg/p --system db1 --config /$1.yaml");
  }
}
