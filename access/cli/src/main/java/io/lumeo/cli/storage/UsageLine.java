package io.lumeo.cli.storage;

import static io.lumeo.cli.storage.StorageCommands.percent;

import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.Size;
import io.lumeo.storage.Health;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Records;
import io.lumeo.storage.Usage;
import io.lumeo.storage.UsageSample;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// How full one thing is, with its name.
public record UsageLine(
    String name, String uuid, @Nullable Usage data, @Nullable Usage metadata, Health health) {

  static final List<Column<UsageLine>> COLUMNS =
      List.of(
          Column.text("NAME", UsageLine::name),
          Column.number("SIZE", line -> size(line.data())),
          Column.number("USED", line -> used(line.data())),
          Column.number("DATA%", line -> percent(line.data())),
          Column.number("META%", line -> percent(line.metadata())),
          Column.text("HEALTH", line -> Records.word(line.health().state())),
          Column.text("UUID", UsageLine::uuid).ifWide());

  static UsageLine of(Inventory seen, UsageSample sample) {
    var name =
        seen.pool(sample.uuid())
            .map(seen::nameOf)
            .or(() -> seen.volume(sample.uuid()).map(seen::nameOf))
            .orElse(sample.uuid());
    return new UsageLine(name, sample.uuid(), sample.data(), sample.metadata(), sample.health());
  }

  private static @Nullable String size(@Nullable Usage usage) {
    return usage == null ? null : Size.human(usage.sizeBytes());
  }

  private static @Nullable String used(@Nullable Usage usage) {
    return usage == null ? null : Size.human(usage.usedBytes());
  }
}
