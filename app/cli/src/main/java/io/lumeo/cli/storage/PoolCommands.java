package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliChangeOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.SpellingSuggester;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.SizeChange;
import io.lumeo.service.inventory.InventoryService;
import io.lumeo.service.inventory.PoolRow;
import io.lumeo.service.pool.PoolService;
import io.lumeo.service.pool.PropertyService;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo pool`: lists, extends and configures pools.

@Command(name = "pool", synopsisSubcommandLabel = "COMMAND", addMethodSubcommands = false)
final class PoolCommands {
  private static final String POOL = "[SYSTEM:]POOL; optional if there is only one pool.";

  private final CliSession session;

  PoolCommands(CliSession session) {
    this.session = session;
  }

  @Command(
      name = "list",
      description = {
        "List the pools of all systems, with their usage.",
        "CAPACITY is the data that a pool can hold: USED + RESERVED + FREE. RESERVED is set aside for thick volumes or thin pools, and still empty. PROVISIONED is the total size of the volumes, which may exceed the capacity of a thin pool. Replicas are not counted."
      })
  int list(
      @Mixin StorageSystemOptions options,
      @Option(
              names = "--check",
              description =
                  "Exit with 14 if a pool, system, mount or server component has a problem. The alias 'status' does this.")
          boolean check,
      @Parameters(
              arity = "0..1",
              paramLabel = "ADDRESS",
              description = "Show only this pool, or this system (written as 'SYSTEM:').")
          @Nullable StorageAddress address)
      throws IOException {
    var pools =
        new InventoryService(session.context(options))
            .pools(address)
            .map(InventoryService.ListedPool::row);
    if (!pools.hasPool()) {
      session.warnIfNoPool(options);
    }
    session.printer(options).list(pools.rows(), columns(pools.rows()));
    boolean fails = pools.hasFaults() || pools.rows().stream().anyMatch(PoolRow::needsAction);
    return (check && fails ? ExitCode.DAMAGED : ExitCode.OK).code();
  }

  @Command(name = "show", description = "Show the details of a pool.")
  void show(
      @Mixin StorageSystemOptions options,
      @Parameters(arity = "0..1", paramLabel = "POOL", description = POOL)
          @Nullable StorageAddress address)
      throws IOException {
    var inventory = new InventoryService(session.context(options));
    session
        .printer(options)
        .show(
            inventory.pool(
                StorageCommandRegistry.orDefault(address), options.output().isHumanReadable()));
  }

  @Command(
      name = "extend",
      preprocessor = SizeOptions.class,
      description = "Extend the data or metadata of a thin pool, online.")
  int extend(
      @Mixin CliChangeOptions options,
      @Parameters(arity = "0..1", paramLabel = "POOL", description = POOL)
          @Nullable StorageAddress address,
      @Option(
              names = "--data-size",
              paramLabel = "SIZE",
              description = "New data size, or +SIZE to add. Can also be given as --data SIZE.")
          @Nullable SizeChange data,
      @Option(
              names = "--meta-size",
              paramLabel = "SIZE",
              description =
                  "New metadata size, or +SIZE to add. Can also be given as --metadata SIZE.")
          @Nullable SizeChange metadata)
      throws IOException {
    if (data == null && metadata == null) {
      throw new StorageException.InvalidArgument(
          "nothing to extend; give --data or --metadata, for example --data +10G");
    }
    var pools = new PoolService(session.context(options));
    return session.print(
        options, pools.extend(StorageCommandRegistry.orDefault(address), data, metadata));
  }

  /// `--data` and `--metadata` name the files of a pool in every command. Followed by a size, they
  /// mean `--data-size` and `--meta-size` here.
  static final class SizeOptions implements IParameterPreprocessor {
    private static final Pattern SIZE = Pattern.compile("\\+.*|[0-9.]+[A-Za-z]{0,3}");
    private static final Map<String, String> ALIASES =
        Map.of("--data", "--data-size", "--metadata", "--meta-size");

    /// The stack has the next word on top, so a value lies below its option.
    @Override
    public boolean preprocess(
        java.util.Stack<String> arguments,
        CommandSpec command,
        ArgSpec argument,
        Map<String, Object> info) {
      for (int i = 0; i < arguments.size(); i++) {
        var parts = arguments.get(i).split("=", 2);
        var meant = ALIASES.get(parts[0]);
        var value = parts.length == 2 ? parts[1] : i > 0 ? arguments.get(i - 1) : "";
        if (meant != null && SIZE.matcher(value).matches()) {
          arguments.set(i, meant + arguments.get(i).substring(parts[0].length()));
        }
      }
      return false;
    }
  }

  @Command(
      name = "get",
      description = "Show the properties of a pool, and the source of each value.")
  void get(
      @Mixin StorageSystemOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "POOL",
              completionCandidates = PropertyArguments.PoolNames.class,
              description = POOL)
          @Nullable String pool,
      @Parameters(
              arity = "0..1",
              paramLabel = "PROPERTY",
              completionCandidates = PropertyArguments.PoolNames.class,
              description = "Show only one of: ${COMPLETION-CANDIDATES}.")
          @Nullable String property)
      throws IOException {
    boolean omitsPool = property == null && pool != null && PropertyTable.find(pool).isPresent();
    try {
      PropertyArguments.print(
          session.printer(options),
          new PropertyService(session.context(options))
              .ofPool(address(omitsPool ? null : pool), omitsPool ? pool : property));
    } catch (StorageException.NotFound e) {
      if (pool == null || property != null || omitsPool) {
        throw e;
      }
      var names = PropertyTable.of(Property.Scope.POOL).stream().map(Property::name).toList();
      var similar = SpellingSuggester.suggest(pool, names).orElseThrow(() -> e);
      throw new StorageException.NotFound(
          "'%s' is neither a pool nor a property (did you mean '%s'?)"
              .formatted(HumanFormat.sanitize(pool), similar));
    }
  }

  @Command(
      name = "set",
      description = {
        "Change the properties of a thin pool.",
        "'lumeo pool get -o wide' describes them. If one value is invalid, nothing changes.",
        "auto-extend is off, on, or parts of at:80%%,step:20%%,max:1T. A step such as 10G without 'at' is added at the low-water mark. The --auto-extend options set the same parts."
      })
  int set(
      @Mixin CliChangeOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "POOL",
              completionCandidates = PropertyArguments.PoolAssignments.class,
              description = POOL)
          @Nullable String pool,
      @Parameters(
              arity = "0..*",
              paramLabel = "PROPERTY=VALUE",
              completionCandidates = PropertyArguments.PoolAssignments.class,
              description = "Such as auto-extend=on; the value 'default' resets one.")
          @Nullable List<String> assignments,
      @Mixin AutoExtendOptions autoExtend)
      throws IOException {
    var all = new ArrayList<>(Objects.requireNonNullElse(assignments, List.<String>of()));
    boolean lacksEqualsSign = !all.isEmpty() && !all.getFirst().contains("=");
    boolean omitsPool =
        pool != null
            && (PropertyArguments.isAssignment(pool)
                || (lacksEqualsSign && PropertyTable.find(pool).isPresent()));
    if (omitsPool) {
      all.addFirst(pool);
    }
    var values =
        PropertyArguments.parse(
            Property.Scope.POOL,
            all,
            PropertyValues.NONE.with(PropertyTable.AUTO_EXTEND, autoExtend.toProperty()));
    if (values.isEmpty()) {
      throw new StorageException.InvalidArgument(
          "nothing to set",
          RemedyAction.LIST_POOL_PROPERTIES
              .of()
              .withInstruction("specify PROPERTY=VALUE, which '{command}' lists"));
    }
    return session.print(
        options,
        new PoolService(session.context(options)).set(address(omitsPool ? null : pool), values));
  }

  /// The optional first argument is read as text, because it may be a property instead.
  private static StorageAddress address(@Nullable String pool)
      throws StorageException.InvalidArgument {
    try {
      return StorageCommandRegistry.orDefault(pool == null ? null : StorageAddress.parse(pool));
    } catch (IllegalArgumentException e) {
      throw new StorageException.InvalidArgument("POOL: " + e.getMessage());
    }
  }

  @Command(
      name = "clear-errors",
      description = {
        "Reset the error counts of a pool's disk.",
        "'lumeo doctor' shows them. This repairs nothing: data that is lost or wrong stays damaged until 'lumeo pool scrub' repairs or accepts it."
      })
  int clearErrors(
      @Mixin CliChangeOptions options,
      @Parameters(arity = "0..1", paramLabel = "POOL", description = POOL)
          @Nullable StorageAddress address)
      throws IOException {
    return session.print(
        options,
        new PoolService(session.context(options))
            .clearErrors(StorageCommandRegistry.orDefault(address)));
  }

  /// The table's columns. Reserved space appears if a pool has some.
  private static List<Column<PoolRow>> columns(List<PoolRow> rows) {
    var reserved = size("RESERVED", row -> row.space().reservedBytes());
    return List.of(
        Column.text("NAME", PoolRow::address),
        Column.text("STATE", PoolRow::status),
        size("CAPACITY", row -> row.space().capacityBytes()),
        size("USED", row -> row.space().usedBytes()),
        rows.stream().anyMatch(row -> row.space().reservedBytes() > 0)
            ? reserved
            : reserved.ifWide(),
        size("FREE", row -> row.space().freeBytes()),
        Column.number(
            "FULL%", row -> percent(row.space().allocatedBytes(), row.space().capacityBytes())),
        Column.number("META%", row -> percent(row.metadataUsedBytes(), row.metadataSizeBytes())),
        Column.number("VOLUMES", PoolRow::volumeCount),
        Column.number("SNAPSHOTS", PoolRow::snapshotCount),
        Column.number("TRASH", PoolRow::trashCount),
        size("PROVISIONED", PoolRow::provisionedBytes),
        Column.text("KIND", PoolRow::kind).ifWide(),
        Column.text("UUID", PoolRow::uuid).ifWide());
  }

  private static Column<PoolRow> size(String title, ToLongFunction<PoolRow> bytes) {
    return Column.number(title, row -> ByteSize.format(bytes.applyAsLong(row)));
  }

  private static @Nullable String percent(@Nullable Long part, @Nullable Long whole) {
    return part == null || whole == null
        ? null
        : String.format(Locale.ROOT, "%.1f", 100.0 * part / Math.max(1, whole));
  }
}
