package io.lumeo.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.statement.ColonPrefixSqlParser;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlainSqlParserTest {
  /// `@` stands for a parameter: one statement may have only one kind.
  private static final List<String> PIECES =
      List.of(
          "",
          "SELECT a.b / 2 - 1 ",
          " @",
          " @,@)",
          " @ < 'it''s ? or :that'",
          "''",
          " : ",
          " @::text",
          " \"a?:b\"",
          " -- don't ? :x\n",
          " /* ? :x */",
          " // ? :x\n",
          " \\: ",
          " ?? ");

  @ParameterizedTest
  @ValueSource(strings = {"?", ":from", ":last_day2", ":row.id", ":row?.id", ":größe"})
  void itFindsWhatJdbisParserFinds(String parameter) {
    var ours = new PlainSqlParser();
    var theirs = new ColonPrefixSqlParser();
    try (var handle = Jdbi.open("jdbc:sqlite::memory:");
        var query = handle.createQuery("SELECT 1")) {
      var context = query.getContext();
      for (var first : PIECES) {
        for (var second : PIECES) {
          var sql = (first + second).replace("@", parameter);
          assertThat(ours.parse(sql, context)).as(sql).isEqualTo(theirs.parse(sql, context));
        }
      }
      assertThat(ours.nameParameter("a", context)).isEqualTo(theirs.nameParameter("a", context));
    }
  }
}
