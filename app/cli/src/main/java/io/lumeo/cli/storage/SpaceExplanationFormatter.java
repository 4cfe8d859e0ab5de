package io.lumeo.cli.storage;

import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.SpaceUsageExplanation;
import io.lumeo.storage.SpaceUsageExplanation.ActionEffect;
import io.lumeo.storage.SpaceUsageExplanation.DiskLossImpact;
import io.lumeo.storage.SpaceUsageExplanation.ExtentGroup;
import java.util.List;
import java.util.Optional;

/// Formats a [SpaceUsageExplanation] as text.
record SpaceExplanationFormatter(SpaceUsageExplanation volume, ResultPrinter printer) {
  void print() {
    printer.line(
        "%s has a size of %s, uses about %s, and takes %s of raw space: %s exclusive and %s shared."
            .formatted(
                volume.name(),
                HumanFormat.bytes(volume.sizeBytes()),
                HumanFormat.bytes(volume.mappedBytes()),
                HumanFormat.bytes(volume.uniqueBytes() + volume.sharedBytes()),
                HumanFormat.bytes(volume.uniqueBytes()),
                HumanFormat.bytes(volume.sharedBytes())));
    printer.line("Raw space and all values below include every replica.");
    if (volume.debtBytes() > 0) {
      printer.line(
          ("%s of the volume could not be reserved, so writes may find no space; free or"
                  + " add space.")
              .formatted(HumanFormat.bytes(volume.debtBytes())));
    }
    table(
        volume.parts(),
        List.of(
            Column.number("EXTENTS", ExtentGroup::extents),
            Column.number("REPLICAS", ExtentGroup::replicas),
            Column.number("REPLICAS HOLD", part -> HumanFormat.bytes(part.heldBytes())),
            Column.number("COST", part -> HumanFormat.bytes(part.costBytes())),
            Column.text("REASON", SpaceExplanationFormatter::costReason)));
    table(
        volume.effects(),
        List.of(
            Column.text("ACTION", SpaceExplanationFormatter::action),
            Column.number("IMMEDIATELY", effect -> signed(effect.immediateBytes())),
            Column.number("EVENTUALLY", effect -> signed(effect.eventualBytes())),
            Column.number("ON FIRST WRITES", effect -> signed(effect.firstWriteBytes())),
            Column.text("REFUSED", ActionEffect::refusal)));
    if (volume.parts().stream().anyMatch(part -> !part.thin())) {
      printer.line("");
      volume.effects().forEach(effect -> reason(effect).ifPresent(printer::line));
    }
    table(
        volume.diskLosses(),
        List.of(
            Column.text("IF THIS DISK FAILS", loss -> loss.node() + "/" + loss.disk()),
            Column.number("EXTENTS THERE", DiskLossImpact::extents),
            Column.number("RAW SIZE LEFT", loss -> HumanFormat.bytes(loss.remainingBytes())),
            Column.text("THEN", SpaceExplanationFormatter::consequence)));
  }

  private <T> void table(List<T> rows, List<Column<T>> columns) {
    if (!rows.isEmpty()) {
      printer.line("");
      printer.table(rows, columns);
    }
  }

  /// Where reservations make a figure surprising.
  private Optional<String> reason(ActionEffect effect) {
    return switch (effect.action()) {
      case SNAPSHOT, THIN_CLONE -> Optional.empty();
      case THICK_CLONE ->
          Optional.of(
              "A thick clone shares the existing reservation of its origin. It reserves"
                  + " its own space for each extent on the first write, and uses the headroom"
                  + " for repair if necessary.");
      case DELETE ->
          Optional.of(-effect.eventualBytes() - volume.uniqueBytes())
              .filter(bytes -> bytes > 0)
              .map(bytes ->
                  ("Deleting it frees %s of shared space: the shared extents remain, but"
                          + " their unwritten space is no longer reserved.")
                      .formatted(HumanFormat.bytes(bytes)));
    };
  }

  private static String costReason(ExtentGroup part) {
    return (part.thin() ? "thin: uses only written space" : "thick: fully reserved")
        + (part.shared() ? "; shared with a snapshot or clone" : "; not shared");
  }

  private static String action(ActionEffect effect) {
    return switch (effect.action()) {
      case SNAPSHOT -> "take a snapshot";
      case THIN_CLONE -> "create a thin clone";
      case THICK_CLONE -> "create a thick clone";
      case DELETE -> "delete it permanently";
    };
  }

  private static String signed(long bytes) {
    return (bytes > 0 ? "+" : "") + HumanFormat.bytes(bytes);
  }

  private static String consequence(DiskLossImpact loss) {
    if (loss.onlyReplicas() > 0) {
      return "DATA IS LOST: up to %d extents have no other replica".formatted(loss.onlyReplicas());
    }
    return loss.repairable()
        ? "repaired automatically"
        : "no data is lost, but there is not enough space to repair";
  }
}
