package io.lumeo.accounts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.lumeo.state.StateDatabaseException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The cost of hashes, which all other tests set as low as it goes.
class PasswordHasherTest {
  private static final String PASSWORD = "correct horse battery";

  @Test
  void aHashHasTheDefaultCostAndStaysValidWhenAnotherIsSet() throws StateDatabaseException {
    var hash = new PasswordHasher(PasswordHasher.cost(null)).hash(PASSWORD);
    var later = new PasswordHasher(PasswordHasher.cost("5"));

    assertThat(hash).startsWith("$2b$11$");
    assertThat(later.hash(PASSWORD)).startsWith("$2b$05$");
    assertThat(later.matches(PASSWORD, hash)).isTrue();
    assertThat(later.matches("another password", hash)).isFalse();
    assertThat(later.matches(PASSWORD, new PasswordHasher(4).hash(PASSWORD))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "3", "32", "-11", "high"})
  void aCostOutOfRangeIsRefused(String setting) {
    assertThatExceptionOfType(StateDatabaseException.class)
        .isThrownBy(() -> PasswordHasher.cost(setting))
        .withMessageContaining("from 4 to 31");
  }
}
