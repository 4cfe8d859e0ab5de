package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class CommandTargetTest {
  @Test
  void theCommandsOfAReasonReachTheirSystem() {
    var target =
        new CommandTarget(
            List.of("--host", "db1", "--config", "/$1.yaml"), new HostShell("me@db1", true));
    var reason =
        "'web' is LVM's; run `lvchange --refresh vg/web`, `lumeo lvm pool repair vg/p` or 'lumeo pool check'";

    assertThat(target.reasonOf(new Health(Health.State.DEGRADED, reason)))
        .isEqualTo(
            "'web' is LVM's; run `ssh me@db1 'sudo lvchange --refresh vg/web'`,"
                + " `lumeo lvm pool repair vg/p --host db1 --config '/$1.yaml'`"
                + " or 'lumeo pool check --host db1 --config '/$1.yaml''");
  }
}
