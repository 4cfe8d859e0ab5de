package io.lumeo.common.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class UrlCredentialMaskerTest {
  @ParameterizedTest
  @CsvSource({
    "at https://ann:hunter2@example.com/x now, at https://ann:***@example.com/x now",
    "postgresql://ann:a@b/c#d@db/lumeo, postgresql://ann:***@db/lumeo",
    "smtp://ann@example.com:hunter2@mail, smtp://ann@example.com:***@mail",
    "https://hunter2@example.com, https://***@example.com",
    "https://example.com/?a=1&access_token=hunter2&b=2, https://example.com/?a=1&access_token=***&b=2"
  })
  void credentialsAreMasked(String text, String masked) {
    assertThat(UrlCredentialMasker.mask(text)).isEqualTo(masked);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ann@example.com",
        "postgresql://lumeo@db:5432/lumeo",
        "nbd://localhost:10809/db@monday",
        "nbd+unix:///db?socket=/run/nbd.sock"
      })
  void textWithoutSecretsIsUnchanged(String text) {
    assertThat(UrlCredentialMasker.mask(text)).isEqualTo(text);
  }
}
