package io.lumeo.cli.operations;

import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.Size;
import io.lumeo.forecasts.Purchase;
import java.util.List;

/// How large a group must become, as `lumeo forecast --months` prints it. The last of several lines
/// is for all of them: host and group are empty there.
///
/// @param missingBytes what has to be bought; free space of one group helps no other
/// @param unknown how much in it has too little history, and counts as full as it is now
public record PurchaseLine(
    String host, String group, long haveBytes, long neededBytes, long missingBytes, int unknown) {
  static final List<Column<PurchaseLine>> COLUMNS =
      List.of(
          Column.text("HOST", line -> line.host().isEmpty() ? "all" : line.host()),
          Column.text("GROUP", PurchaseLine::group),
          Column.number("HAS", line -> Size.human(line.haveBytes())),
          Column.number("NEEDS", line -> Size.human(line.neededBytes())),
          Column.number("MISSING", line -> Size.human(line.missingBytes())),
          Column.number("NOT FORESEEN", PurchaseLine::unknown));

  static PurchaseLine of(String host, String group, Purchase purchase) {
    return new PurchaseLine(
        host,
        group,
        Math.round(purchase.haveBytes()),
        Math.round(purchase.neededBytes()),
        Math.round(purchase.missingBytes()),
        purchase.unknown());
  }
}
