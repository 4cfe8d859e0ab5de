package io.lumeo.state;

import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.StringJoiner;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.UnableToExecuteStatementException;

/// Copies table rows from one database to another.
final class TableCopier {
  private static final int BATCH_ROWS = 1000;

  private TableCopier() {}

  /// The DDL of a SQLite file's tables and indexes, in order.
  static List<String> scripts(Handle file) {
    return file.select(
            "SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL AND name NOT LIKE 'sqlite%'"
                + " ORDER BY rowid")
        .mapTo(String.class)
        .list();
  }

  /// The tables of a SQLite file, each after those it references.
  static List<String> tables(Handle file) {
    return file.select(
            "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'"
                + " ORDER BY rowid")
        .mapTo(String.class)
        .list();
  }

  /// Copies all rows of a table, a thousand in memory at a time.
  ///
  /// @param from in a transaction, as is `to`
  static void copy(String table, Handle from, Handle to) {
    try (var select = from.getConnection().prepareStatement("SELECT * FROM " + table)) {
      select.setFetchSize(BATCH_ROWS);
      try (var rows = select.executeQuery();
          var insert = to.getConnection().prepareStatement(insert(table, rows.getMetaData()))) {
        var columns = rows.getMetaData().getColumnCount();
        for (var waiting = 1; rows.next(); waiting++) {
          for (var column = 1; column <= columns; column++) {
            var value = rows.getObject(column);
            insert.setObject(
                column, value instanceof String text ? PostgresEngine.storable(text) : value);
          }
          insert.addBatch();
          if (waiting % BATCH_ROWS == 0) {
            insert.executeBatch();
          }
        }
        insert.executeBatch();
      }
    } catch (SQLException e) {
      throw new UnableToExecuteStatementException("cannot copy " + table, e, null);
    }
  }

  private static String insert(String table, ResultSetMetaData columns) throws SQLException {
    var names = new StringJoiner(", ");
    for (var column = 1; column <= columns.getColumnCount(); column++) {
      names.add("\"%s\"".formatted(columns.getColumnName(column)));
    }
    return "INSERT INTO %s (%s) VALUES (%s)"
        .formatted(
            table, names, String.join(", ", Collections.nCopies(columns.getColumnCount(), "?")));
  }
}
