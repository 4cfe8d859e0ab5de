package io.lumeo.cli.storage;

import static io.lumeo.cli.storage.StorageCommandRegistry.percent;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.service.inventory.InventoryService;
import io.lumeo.service.inventory.UsageRow;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolSpace;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo system`: shows the inventory of one system.
@Command(name = "system", synopsisSubcommandLabel = "COMMAND")
final class HostInventoryCommands {

  private static final List<Column<UsageRow>> USAGE =
      List.of(
          Column.text("NAME", UsageRow::name),
          Column.number("CAPACITY", line -> size(line, PoolSpace::capacityBytes)),
          Column.number("USED", line -> size(line, PoolSpace::usedBytes)),
          Column.number(
              "FULL%",
              line ->
                  spaceOf(line)
                      .map(space ->
                          percent(new SpaceUsage(space.capacityBytes(), space.allocatedBytes())))
                      .orElse(null)),
          Column.number("META%", line -> percent(line.metadata())),
          Column.text("HEALTH", line -> JsonRecordMapper.enumName(line.health().state())),
          Column.text("UUID", UsageRow::uuid).ifWide());

  private final CliSession session;

  HostInventoryCommands(CliSession session) {
    this.session = session;
  }

  @Command(
      name = "show",
      description = {
        "Show a system's pools, volumes and snapshots, with usage and health.",
        "LVM hosts require root; see --sudo."
      })
  void show(
      @Mixin StorageSystemOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "SYSTEM",
              description = "A configured name, an ssh host, 'local', or a pool's directory.")
          @Nullable String system,
      @Option(
              names = {"-d", "--devices"},
              description = "Include physical devices.")
          boolean devices)
      throws IOException {
    var host =
        new InventoryService(session.context(options))
            .host(system == null ? "" : system.replaceFirst(":$", ""));
    var inventory = host.inventory();
    var healthMessages = healthMessages(inventory, host.commands());
    var printer = session.printer(options);
    printer.document(inventory, () -> print(printer, host, inventory, devices, healthMessages));
  }

  private static void print(
      ResultPrinter printer,
      InventoryService.HostInventory host,
      Inventory inventory,
      boolean devices,
      List<String> healthMessages) {
    if (inventory.pools().isEmpty()) {
      printer.line(
          "there is no volume group on %s; use --system to select another system"
              .formatted(inventory.system()));
    } else {
      printer.table(inventory.pools(), poolColumns(host, inventory));
    }
    if (!inventory.volumes().isEmpty()) {
      printer.line("");
      printer.table(inventory.volumes(), volumeColumns(inventory));
    }
    if (devices && !inventory.devices().isEmpty()) {
      printer.line("");
      printer.table(inventory.devices(), deviceColumns(inventory));
    }
    if (!healthMessages.isEmpty()) {
      printer.line("");
      healthMessages.forEach(printer::line);
    }
  }

  private static List<Column<Pool>> poolColumns(
      InventoryService.HostInventory host, Inventory inventory) {
    return List.of(
        Column.text("POOL", inventory::nameOf),
        Column.text("KIND", pool -> pool.traits().label()),
        Column.number(
            "CAPACITY", pool -> ByteSize.format(PoolSpace.of(inventory, pool).capacityBytes())),
        Column.number("FREE", pool -> ByteSize.format(PoolSpace.of(inventory, pool).freeBytes())),
        Column.number("FULL%", pool -> percent(pool.dataCapacity())),
        Column.number("META%", pool -> percent(pool.metadata())),
        Column.text("GROWS AT", pool -> selfExtension(pool)),
        Column.text(
            "HEALTH",
            pool ->
                Objects.requireNonNullElse(
                    host.usageLevels().get(pool.uuid()),
                    JsonRecordMapper.enumName(pool.health().state()))),
        option("DISCARDS", PropertyTable.DISCARD, PropertyTable.DISCARD.type()::format),
        option("ZERO", PropertyTable.ZERO_NEW_BLOCKS, zeroes -> zeroes ? "yes" : "no"),
        option("WHEN FULL", PropertyTable.ERROR_IF_NO_SPACE, fails -> fails ? "error" : "queue"),
        Column.text("UUID", Pool::uuid).ifWide());
  }

  private static <T> Column<Pool> option(
      String title, Property<T> property, Function<T, String> word) {
    return Column.text(title, pool -> pool.properties().find(property).map(word).orElse(null));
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

  private static List<Column<Volume>> volumeColumns(Inventory inventory) {
    return List.of(
        Column.text("VOLUME", inventory::nameOf),
        Column.text("KIND", volume -> JsonRecordMapper.enumName(volume.kind())),
        Column.number("SIZE", volume -> ByteSize.format(volume.sizeBytes())),
        Column.number("DATA%", volume -> percent(volume.data())),
        Column.text("ORIGIN", volume -> origin(inventory, volume)),
        Column.text("CONTENT", HostInventoryCommands::content),
        Column.text("STATE", HostInventoryCommands::state),
        Column.text(
            "TAGS",
            volume ->
                String.join(
                    ",", VolumeTags.forDisplay(volume.tags(), VolumeDamage.isDamaged(volume)))),
        Column.text("CREATED", Volume::createdAt).ifWide(),
        Column.text("UUID", Volume::uuid).ifWide());
  }

  private static @Nullable String origin(Inventory inventory, Volume volume) {
    return Optional.ofNullable(volume.origin())
        .flatMap(inventory::volume)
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
    var states = new ArrayList<String>();
    states.add(volume.open() ? "open" : volume.active() ? "active" : "inactive");
    if (volume.readOnly()) {
      states.add("read-only");
    }
    return String.join(",", states);
  }

  private static List<Column<Inventory.Device>> deviceColumns(Inventory inventory) {
    return List.of(
        Column.text("DEVICE", Inventory.Device::path),
        Column.text("GROUP", device -> inventory.pool(device.pool()).map(Pool::name).orElse(null)),
        Column.number("SIZE", device -> ByteSize.format(device.usage().sizeBytes())),
        Column.number("FREE", device -> ByteSize.format(device.usage().freeBytes())),
        Column.text("STATE", device -> device.missing() ? "missing" : "present"));
  }

  /// The system's own messages about unhealthy objects.
  private static List<String> healthMessages(Inventory inventory, RemedyCommandTarget commands) {
    var lines = new ArrayList<String>();
    inventory.pools().forEach(pool -> addHealthMessage(lines, pool.health(), commands));
    inventory.volumes().forEach(volume -> addHealthMessage(lines, volume.health(), commands));
    inventory.warnings().forEach(warning -> lines.add("warning: " + warning));
    return lines;
  }

  private static void addHealthMessage(
      List<String> lines, HealthStatus health, RemedyCommandTarget commands) {
    if (!health.isOk() && !health.message().isEmpty()) {
      lines.add(
          "%s: %s".formatted(JsonRecordMapper.enumName(health.state()), commands.reasonOf(health)));
    }
  }

  @Command(
      name = "usage",
      description = {"Show current usage, without taking LVM locks."})
  void usage(
      @Mixin StorageSystemOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "NAME",
              description = "Only this pool, volume or snapshot.")
          @Nullable String name)
      throws IOException {
    session
        .printer(options)
        .list(new InventoryService(session.context(options)).usage(name), USAGE);
  }

  private static @Nullable String size(UsageRow line, ToLongFunction<PoolSpace> bytes) {
    return spaceOf(line).map(space -> ByteSize.format(bytes.applyAsLong(space))).orElse(null);
  }

  /// The capacity of a volume is its size, and that of a classic snapshot is its store.
  private static Optional<PoolSpace> spaceOf(UsageRow line) {
    return Optional.ofNullable(line.space())
        .or(() -> Optional.ofNullable(line.data()).map(data -> PoolSpace.of(data, 0)));
  }
}
