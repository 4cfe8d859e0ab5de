package io.lumeo.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LvmDeviceFiltersTest {
  private static final List<String> NAMES = List.of("/dev/nbd1000", "/dev/block/43:0");
  private static final List<String> REJECT = List.of("\"r|^/dev/nbd|\"");
  private static final List<String> THEN_ACCEPT = List.of("\"r|^/dev/nbd|\"", "\"a/.*/\"");

  @Test
  void deviceIsReadIfBothFiltersAcceptAnyOfItsNames() {
    assertThat(new LvmDeviceFilters(List.of(), List.of(), false).accepts(NAMES)).isTrue();
    assertThat(new LvmDeviceFilters(List.of(), THEN_ACCEPT, false).accepts(NAMES)).isTrue();
    assertThat(new LvmDeviceFilters(REJECT, THEN_ACCEPT, false).accepts(NAMES)).isFalse();
    assertThat(new LvmDeviceFilters(List.of(), List.of(), true).accepts(NAMES)).isFalse();
  }

  @Test
  void rejectionsOfTheHostAreKept() {
    var filters = new LvmDeviceFilters(REJECT, THEN_ACCEPT, false);

    assertThat(filters.settingWithout(List.of("/dev/loop1")))
        .isEqualTo(
            "devices/global_filter=[\"r#^(/dev/loop1)(p[0-9]+)?$#\", \"r|^/dev/nbd|\", \"a/.*/\"]");
    assertThat(filters.globalFilterWithout(List.of("/dev/loop")))
        .isEqualTo("global_filter = [\"r|^/dev/loop|\", \"r|^/dev/nbd|\"]");
  }
}
