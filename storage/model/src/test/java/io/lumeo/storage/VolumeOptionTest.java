package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VolumeOptionTest {
  private static final VolumeOption THICK = VolumeOption.flag("thick", "all is reserved");
  private static final VolumeOption HOST = new VolumeOption("host", "where", List.of(), "");
  private static final List<VolumeOption> KNOWN = List.of(THICK, HOST);

  @Test
  void anOptionThatIsNotGivenHasItsDefault() {
    assertThat(THICK.valueIn(Map.of())).isEqualTo("false");
    assertThat(THICK.valueIn(Map.of("thick", "true"))).isEqualTo("true");
  }

  @Test
  void anOptionWithoutChoicesTakesAnyValue() {
    assertThatCode(() -> VolumeOption.check(KNOWN, Map.of("host", "anywhere", "thick", "true")))
        .doesNotThrowAnyException();
  }

  @Test
  void anInvalidValueListsTheChoices() {
    assertThatThrownBy(() -> VolumeOption.check(KNOWN, Map.of("thick", "yes")))
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessage("the option thick cannot be 'yes'; expected one of: false, true");
  }

  @Test
  void anUnknownOptionListsTheKnownOnes() {
    assertThatThrownBy(() -> VolumeOption.check(KNOWN, Map.of("thikc", "true")))
        .hasMessage("unknown option 'thikc'; expected one of: thick, host");
    assertThatThrownBy(() -> VolumeOption.check(List.of(), Map.of("thick", "true")))
        .hasMessage("unknown option 'thick'; this pool has no volume options");
  }
}
