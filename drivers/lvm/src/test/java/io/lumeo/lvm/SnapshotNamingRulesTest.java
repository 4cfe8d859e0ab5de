package io.lumeo.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.lvm.plan.LvmNameRules;
import io.lumeo.storage.naming.SnapshotNamingRules;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SnapshotNamingRulesTest {
  private static final String RUN = "-nightly-20260329T010000Z";

  private final SnapshotNamingRules onLvm = LvmNameRules.snapshotNames("pve");
  private final SnapshotNamingRules inOwnPool = SnapshotNamingRules.DEFAULT;

  @Test
  void onlyReservedNamesGetAPrefix() {
    for (var volume : List.of("home", "vm-images", "my-vm-100-disk-0", "snap_home")) {
      assertThat(onLvm.sanitize(volume + RUN)).isEqualTo(volume + RUN);
    }
    for (var volume :
        List.of("vm-100-disk-0", "vm-7", "base-9-disk-1", "snap_vm-1-disk-0_a", "snapshots.home")) {
      assertThat(onLvm.sanitize(volume + RUN)).isEqualTo("lumeo-" + volume + RUN);
      assertThat(inOwnPool.sanitize(volume + RUN)).isEqualTo(volume + RUN);
    }
  }

  @Test
  void aPartThatLvmReservesIsSpelledOtherwise() {
    assertThat(onLvm.sanitize("db-with_mlog-20260329T010000Z"))
        .matches("db-with\\.mlog\\.\\p{XDigit}{8}-20260329T010000Z");
  }

  @Test
  void longNamesFitAndStayApartWhereverTheyDiffer() {
    for (var group : List.of("vg", "a-b".repeat(10), "g".repeat(68))) {
      var names =
          IntStream.range(0, 100)
              .mapToObj(at -> new StringBuilder("ab-c".repeat(25)).insert(at, 'X') + RUN)
              .map(LvmNameRules.snapshotNames(group)::sanitize);
      assertThat(names)
          .doesNotHaveDuplicates()
          .allMatch(name -> name.endsWith("-20260329T010000Z"))
          .allMatch(name -> LvmNameRules.deviceName(group, name + "-ab12").length() <= 105);
    }
  }

  @Test
  void namesFitInEveryAcceptedGroup() {
    for (int length = 1; length <= 127; length++) {
      var group = "g".repeat(length);
      var names = LvmNameRules.snapshotNames(group);
      var made =
          List.of(
              names.sanitize("a-" + RUN),
              names.sanitize("b" + RUN),
              names.sanitize("-".repeat(99) + RUN));
      assertThat(made).doesNotHaveDuplicates().allMatch(name -> name.endsWith("20260329T010000Z"));
      assertThat(
              made.stream()
                  .allMatch(name -> LvmNameRules.deviceName(group, name + "-ab12").length() <= 121))
          .as(group)
          .isEqualTo(names.lengthProblem().isEmpty());
    }
  }

  @Test
  void aShortenedNameKeepsBothEndsAndTheOrderOfTime() {
    var wanted = "customer-" + "x".repeat(110) + "-disk-0" + RUN;
    for (var names : List.of(onLvm, inOwnPool)) {
      var name = names.sanitize(wanted);
      assertThat(name).startsWith("customer-").endsWith("-disk-0" + RUN).hasSizeLessThan(123);
      assertThat(names.sanitize(wanted.replace("0329T", "0330T")))
          .isEqualTo(name.replace("0329T", "0330T"));
    }
  }
}
