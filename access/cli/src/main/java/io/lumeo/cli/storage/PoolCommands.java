package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.Size;
import io.lumeo.cli.SizeChange;
import io.lumeo.cli.SystemOptions;
import io.lumeo.storage.Address;
import io.lumeo.storage.Change;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Records;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo pool …`

@Command(name = "pool", synopsisSubcommandLabel = "COMMAND")
final class PoolCommands {
  private static final String POOL = "[SYSTEM:]POOL; it can be left out where there is only one.";

  private final StorageSession session;

  PoolCommands(StorageSession session) {
    this.session = session;
  }

  @Command(
      name = "list",
      description = "Lists the pools of every system you have, with how full they are.")
  void list(
      @Mixin SystemOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "ADDRESS",
              description = "Only this SYSTEM: or pool.")
          @Nullable Address address)
      throws StorageFailure, IOException {
    var rows =
        session.list(
            options,
            address,
            (target, names) -> {
              var pools =
                  path(address).isEmpty()
                      ? names.inventory().pools()
                      : List.of(names.pool(path(address)));
              return pools.stream()
                  .map(pool -> PoolRow.of(names, pool, target.usageLevel(pool)))
                  .toList();
            });
    session.printer(options).list(rows, PoolRow.columns(rows));
  }

  @Command(name = "show", description = "Shows everything there is to know of a pool.")
  void show(
      @Mixin SystemOptions options,
      @Parameters(arity = "0..1", paramLabel = "POOL", description = POOL)
          @Nullable Address address)
      throws StorageFailure, IOException {
    Map<String, @Nullable Object> fields =
        session.read(
            options,
            address,
            (target, names) -> {
              var pool = StorageCommands.pool(names, path(address), _ -> true);
              var all =
                  new LinkedHashMap<String, @Nullable Object>(
                      Records.fields(PoolRow.of(names, pool, target.usageLevel(pool))));
              if (pool.usable() == null) {
                all.remove("usableSizeBytes");
                all.remove("usableFreeBytes");
              }
              target.reader().details(pool.uuid()).forEach(all::putIfAbsent);
              return all;
            });
    session.printer(options).show(fields);
  }

  @Command(
      name = "extend",
      preprocessor = SizeOptions.class,
      description = "Grows the data or the metadata of a thin pool, while it is in use if need be.")
  int extend(
      @Mixin ChangeOptions options,
      @Parameters(arity = "0..1", paramLabel = "POOL", description = POOL)
          @Nullable Address address,
      @Option(
              names = "--data-size",
              paramLabel = "SIZE",
              description =
                  "The new size of the data, or with a plus how much is added. Also --data SIZE.")
          @Nullable SizeChange data,
      @Option(
              names = "--meta-size",
              paramLabel = "SIZE",
              description = "The same for the metadata. Also --metadata SIZE.")
          @Nullable SizeChange metadata)
      throws StorageFailure, IOException {
    if (data == null && metadata == null) {
      throw new StorageException.InvalidArgument(
          "nothing to extend; give --data or --metadata, for example --data +10G");
    }
    return session.request(
        options, address, names -> extension(thinPool(names, address), data, metadata));
  }

  /// `--data` and `--metadata` name the files of a pool in every command. Followed by a size, they
  /// mean `--data-size` and `--meta-size` here.
  static final class SizeOptions implements IParameterPreprocessor {
    private static final Pattern SIZE = Pattern.compile("\\+.*|[0-9.]+[A-Za-z]{0,3}");
    private static final Map<String, String> MEANT =
        Map.of("--data", "--data-size", "--metadata", "--meta-size");

    /// The stack has the next word on top, so a value lies below its option.
    @Override
    public boolean preprocess(
        java.util.Stack<String> words,
        CommandSpec command,
        ArgSpec argument,
        Map<String, Object> info) {
      for (int i = 0; i < words.size(); i++) {
        var parts = words.get(i).split("=", 2);
        var meant = MEANT.get(parts[0]);
        var value = parts.length == 2 ? parts[1] : i > 0 ? words.get(i - 1) : "";
        if (meant != null && SIZE.matcher(value).matches()) {
          words.set(i, meant + words.get(i).substring(parts[0].length()));
        }
      }
      return false;
    }
  }

  private static Request extension(
      Pool pool, @Nullable SizeChange data, @Nullable SizeChange metadata) throws StorageException {
    long dataBytes = pool.data().sizeBytes();
    long metadataBytes = pool.metadata() == null ? 0 : pool.metadata().sizeBytes();
    var changes = new ArrayList<Change>();
    if (data != null) {
      dataBytes = data.applyTo(dataBytes);
      changes.add(new Change.ExtendPoolData(pool.uuid(), dataBytes));
    }
    if (metadata != null) {
      metadataBytes = metadata.applyTo(metadataBytes);
      changes.add(new Change.ExtendPoolMetadata(pool.uuid(), metadataBytes));
    }
    var andMetadata =
        metadataBytes == 0 ? "" : " and %s of metadata".formatted(Size.human(metadataBytes));
    return Request.of(changes)
        .saying("the pool has %s of data%s now".formatted(Size.human(dataBytes), andMetadata));
  }

  @Command(
      name = "set",
      description = {
        "Changes how a thin pool behaves, and keeps it so. A system refuses options that it does not have.",
        "--read-only takes effect when the pool is opened next."
      })
  int set(
      @Mixin ChangeOptions options,
      @Parameters(arity = "0..1", paramLabel = "POOL", description = POOL)
          @Nullable Address address,
      @Mixin PoolSettings settings,
      @Option(
              names = "--auto-extend-at",
              paramLabel = "PERCENT",
              description = "The fill at which the pool extends itself, 50 to 99; 0 for never.")
          @Nullable Integer threshold,
      @Option(
              names = "--auto-extend-by",
              paramLabel = "PERCENT",
              defaultValue = "20",
              description = "With --auto-extend-at, by how much of its size (default: 20).")
          int step)
      throws StorageFailure, IOException {
    if (threshold == null && settings.toString().isEmpty()) {
      throw new StorageException.InvalidArgument(
          "nothing to set; see 'lumeo pool set --help' for what there is");
    }
    return session.request(
        options,
        address,
        names -> {
          var wanted = settings.change(thinPool(names, address).uuid());
          return threshold == null
              ? Request.of(wanted.simplest()).saying("set " + settings)
              : Request.of(selfExtension(wanted, threshold, step));
        });
  }

  private static Change selfExtension(Change.SetPoolOptions wanted, int threshold, int step)
      throws StorageException {
    if (wanted.hasRareOptions() || wanted.discards() != null || wanted.errorIfNoSpace() != null) {
      throw new StorageException.InvalidArgument(
          "--auto-extend-at goes only with --auto-extend-by and --auto-extend-max; set the rest with another command");
    }
    return new Change.SetSelfExtension(
        wanted.pool(),
        threshold == 0
            ? null
            : new Pool.SelfExtension(threshold, step, true, wanted.autoExtendMaximumBytes()));
  }

  private static Pool thinPool(NameResolver names, @Nullable Address address)
      throws StorageFailure {
    return path(address).isEmpty()
        ? StorageCommands.pool(names, "", Pool::isThin)
        : names.pool(path(address), "thin pool", Pool::isThin);
  }

  private static String path(@Nullable Address address) {
    return address == null ? "" : address.path();
  }
}
