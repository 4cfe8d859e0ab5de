package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CsvWriterTest {
  @ParameterizedTest
  @ValueSource(strings = {"=1+1", "+1", "-1+2", "@SUM(A1)", " =1", "\t1"})
  void formulaBecomesText(String formula) {
    var escaped = "'" + formula + "\n";
    assertThat(CsvWriter.write(Map.of(formula, formula))).isEqualTo(escaped + escaped);
    assertThat(CsvWriter.write(Map.of("tags", List.of(formula)))).isEqualTo("tags\n" + escaped);
  }

  @Test
  void numbersAndOtherTextAreUnchanged() {
    var rows = List.of(Map.of("a", -1), Map.of("a", "-"), Map.of("a", "b=c"));
    assertThat(CsvWriter.write(rows)).isEqualTo("a\n-1\n-\nb=c\n");
  }
}
