package io.lumeo.state;

import java.util.List;
import org.jdbi.v3.core.statement.ColonPrefixSqlParser;
import org.jdbi.v3.core.statement.ParsedSql;
import org.jdbi.v3.core.statement.SqlParser;
import org.jdbi.v3.core.statement.StatementContext;

/// Finds the parameters of a statement, `?` or `:name`, as Jdbi's parser does.
///
/// That one builds its lexer's automaton as it reads, which costs a short command up to 30 ms. So
/// it gets only statements with comments, casts or escapes. Safe for use by several threads.
final class PlainSqlParser implements SqlParser {
  private static final List<String> NOT_PLAIN =
      List.of("\"", "\\", "--", "/*", "//", "::", "??", "?.");

  /// One for the process, since it caches what it has parsed.
  private static final SqlParser FULL = new ColonPrefixSqlParser();

  @Override
  public ParsedSql parse(String sql, StatementContext context) {
    return NOT_PLAIN.stream().anyMatch(sql::contains) ? FULL.parse(sql, context) : plain(sql);
  }

  @Override
  public String nameParameter(String name, StatementContext context) {
    return FULL.nameParameter(name, context);
  }

  private static ParsedSql plain(String sql) {
    var parsed = ParsedSql.builder();
    boolean isQuoted = false;
    int done = 0;
    for (int at = 0; at < sql.length(); at++) {
      char c = sql.charAt(at);
      if (c == '\'') {
        isQuoted = !isQuoted;
      } else if (c == '?' && !isQuoted) {
        parsed.append(sql.substring(done, at)).appendPositionalParameter();
        done = at + 1;
      } else if (c == ':' && !isQuoted && isInName(sql, at + 1)) {
        parsed.append(sql.substring(done, at));
        done = endOfName(sql, at + 1);
        parsed.appendNamedParameter(sql.substring(at + 1, done));
      }
    }
    return parsed.append(sql.substring(done)).build();
  }

  private static int endOfName(String sql, int start) {
    int end = start;
    while (isInName(sql, end)) {
      end++;
    }
    return end;
  }

  private static boolean isInName(String sql, int at) {
    return at < sql.length()
        && (Character.isJavaIdentifierPart(sql.charAt(at)) || sql.charAt(at) == '.');
  }
}
