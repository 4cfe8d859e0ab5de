package io.lumeo.cli.storage;

import static io.lumeo.cli.storage.StorageCommands.percent;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.Printer;
import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.Size;
import io.lumeo.cli.SystemOptions;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.service.inventory.InventoryService;
import io.lumeo.service.inventory.UsageRow;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.RemedyTarget;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo host`: shows the inventory of one system.
@Command(name = "host", synopsisSubcommandLabel = "COMMAND")
final class HostCommands {

  private static final List<Column<UsageRow>> USAGE =
      List.of(
          Column.text("NAME", UsageRow::name),
          Column.number("SIZE", line -> size(line.data())),
          Column.number("USED", line -> used(line.data())),
          Column.number("DATA%", line -> percent(line.data())),
          Column.number("META%", line -> percent(line.metadata())),
          Column.text("HEALTH", line -> JsonRecordMapper.enumName(line.health().state())),
          Column.text("UUID", UsageRow::uuid).ifWide());

  private final CliSession session;

  HostCommands(CliSession session) {
    this.session = session;
  }

  @Command(
      name = "show",
      description = {
        "Show a host's pools, volumes and snapshots, with usage and health.",
        "LVM hosts require root; see --sudo."
      })
  void show(
      @Mixin SystemOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "SYSTEM",
              description = "A configured name, an ssh host, 'local', or a pool's directory.")
          @Nullable String system,
      @Option(
              names = {"-d", "--devices"},
              description = "Include physical devices.")
          boolean devices)
      throws StorageSystemException, IOException {
    var host =
        new InventoryService(session.context(options))
            .host(system == null ? "" : system.replaceFirst(":$", ""));
    var found = host.inventory();
    var complaints = complaints(found, host.commands());
    var printer = session.printer(options);
    printer.document(found, () -> print(printer, host, found, devices, complaints));
  }

  private static void print(
      Printer printer,
      InventoryService.HostInventory host,
      Inventory found,
      boolean devices,
      List<String> complaints) {
    if (found.pools().isEmpty()) {
      printer.line(
          "there is no volume group on %s; --host names another host, or a pool of the configuration"
              .formatted(found.system()));
    } else {
      printer.table(found.pools(), poolColumns(host, found));
    }
    if (!found.volumes().isEmpty()) {
      printer.line("");
      printer.table(found.volumes(), volumeColumns(found));
    }
    if (devices && !found.devices().isEmpty()) {
      printer.line("");
      printer.table(found.devices(), deviceColumns(found));
    }
    if (!complaints.isEmpty()) {
      printer.line("");
      complaints.forEach(printer::line);
    }
  }

  private static List<Column<Pool>> poolColumns(InventoryService.HostInventory host, Inventory found) {
    return List.of(
        Column.text("POOL", found::nameOf),
        Column.text("KIND", pool -> pool.traits().label()),
        Column.number("SIZE", pool -> Size.human(pool.data().sizeBytes())),
        Column.number("FREE", pool -> Size.human(pool.data().freeBytes())),
        Column.number("DATA%", pool -> percent(pool.data())),
        Column.number("META%", pool -> percent(pool.metadata())),
        Column.text("GROWS AT", pool -> selfExtension(pool)),
        Column.text(
            "HEALTH",
            pool ->
                Objects.requireNonNullElse(
                    host.usageLevels().get(pool.uuid()), JsonRecordMapper.enumName(pool.health().state()))),
        option("DISCARDS", Pool.Options::discards),
        option("ZERO", options -> options.zeroNewBlocks() ? "yes" : "no"),
        option("WHEN FULL", options -> options.errorIfNoSpace() ? "error" : "queue"),
        Column.text("UUID", Pool::uuid).ifWide());
  }

  private static Column<Pool> option(String title, Function<Pool.Options, String> word) {
    return Column.text(title, pool -> pool.options() == null ? null : word.apply(pool.options()));
  }

  private static @Nullable String selfExtension(Pool pool) {
    var rule = pool.autoExtend();
    return rule == null
        ? null
        : "%d%% by %d%%%s"
            .formatted(
                rule.thresholdPercent(),
                rule.stepPercent(),
                rule.monitored() ? "" : ", but not monitored");
  }

  private static List<Column<Volume>> volumeColumns(Inventory found) {
    return List.of(
        Column.text("VOLUME", found::nameOf),
        Column.text("KIND", volume -> JsonRecordMapper.enumName(volume.kind())),
        Column.number("SIZE", volume -> Size.human(volume.sizeBytes())),
        Column.number("DATA%", volume -> percent(volume.data())),
        Column.text("ORIGIN", volume -> origin(found, volume)),
        Column.text("CONTENT", HostCommands::content),
        Column.text("STATE", HostCommands::state),
        Column.text("TAGS", volume -> String.join(",", VolumeTags.forDisplay(volume.tags()))),
        Column.text("CREATED", Volume::createdAt).ifWide(),
        Column.text("UUID", Volume::uuid).ifWide());
  }

  private static @Nullable String origin(Inventory found, Volume volume) {
    return Optional.ofNullable(volume.origin())
        .flatMap(found::volume)
        .map(Volume::name)
        .orElse(null);
  }

  private static @Nullable String content(Volume volume) {
    var fileSystem = volume.fileSystem();
    if (fileSystem == null) {
      return null;
    }
    if (fileSystem.isLocked()) {
      return "encrypted, locked";
    }
    var type = fileSystem.type().equals(FileSystemInfo.ENCRYPTED) ? "nothing" : fileSystem.type();
    var encrypted = fileSystem.isEncrypted() ? ", encrypted" : "";
    var place = fileSystem.mountPoint() == null ? "" : " at " + fileSystem.mountPoint();
    var usage = fileSystem.usage() == null ? "" : ", %s%%".formatted(percent(fileSystem.usage()));
    return type + place + usage + encrypted;
  }

  private static String state(Volume volume) {
    if (!volume.health().isOk()) {
      return JsonRecordMapper.enumName(volume.health().state());
    }
    var words = new ArrayList<String>();
    words.add(volume.open() ? "open" : volume.active() ? "active" : "inactive");
    if (volume.readOnly()) {
      words.add("read-only");
    }
    return String.join(",", words);
  }

  private static List<Column<Inventory.Device>> deviceColumns(Inventory found) {
    return List.of(
        Column.text("DEVICE", Inventory.Device::path),
        Column.text("GROUP", device -> found.pool(device.pool()).map(Pool::name).orElse(null)),
        Column.number("SIZE", device -> Size.human(device.usage().sizeBytes())),
        Column.number("FREE", device -> Size.human(device.usage().freeBytes())),
        Column.text("STATE", device -> device.missing() ? "missing" : "present"));
  }

  /// The system's own messages about unhealthy objects.
  private static List<String> complaints(Inventory found, RemedyTarget commands) {
    var lines = new ArrayList<String>();
    found.pools().forEach(pool -> complain(lines, pool.health(), commands));
    found.volumes().forEach(volume -> complain(lines, volume.health(), commands));
    found.warnings().forEach(warning -> lines.add("warning: " + warning));
    return lines;
  }

  private static void complain(List<String> lines, HealthStatus health, RemedyTarget commands) {
    if (!health.isOk() && !health.message().isEmpty()) {
      lines.add("%s: %s".formatted(JsonRecordMapper.enumName(health.state()), commands.reasonOf(health)));
    }
  }

  @Command(
      name = "usage",
      description = {
        "Show current usage, without taking LVM locks."
      })
  void usage(
      @Mixin SystemOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "NAME",
              description = "Only this pool, volume or snapshot.")
          @Nullable String name)
      throws StorageSystemException, IOException {
    session
        .printer(options)
        .list(new InventoryService(session.context(options)).usage(name), USAGE);
  }

  private static @Nullable String size(@Nullable SpaceUsage usage) {
    return usage == null ? null : Size.human(usage.sizeBytes());
  }

  private static @Nullable String used(@Nullable SpaceUsage usage) {
    return usage == null ? null : Size.human(usage.usedBytes());
  }
}
