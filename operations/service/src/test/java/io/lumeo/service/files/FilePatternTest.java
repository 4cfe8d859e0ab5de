package io.lumeo.service.files;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FilePatternTest {
  @ParameterizedTest
  @CsvSource({
    "plan, /, true",
    "reports, /, false",
    "*.XLSX, /, true",
    "*.xls, /, false",
    "plan-202?.xlsx, /, true",
    "reports/*.xlsx, /, true",
    "/office/*.xlsx, /office/, true",
    "/office/reports/pl, /office/reports/, true",
    "/reports/*, /reports/, false"
  })
  void aPatternMatchesTheNameOrWithASlashThePath(String text, String directory, boolean matches) {
    var pattern = FilePattern.parse(text);

    assertThat(pattern.directory()).isEqualTo(directory);
    assertThat(pattern.matches("/office/reports/Plan-2027.xlsx")).isEqualTo(matches);
  }
}
