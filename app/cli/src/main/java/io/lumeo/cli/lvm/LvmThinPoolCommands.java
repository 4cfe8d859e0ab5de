package io.lumeo.cli.lvm;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliChangeOptions;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.cli.TagOptions;
import io.lumeo.service.pool.ThinPoolSpec;
import io.lumeo.service.pool.VolumeGroupService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo lvm pool`: creates and repairs LVM thin pools.
@Command(
    name = "pool",
    description = "Create and repair thin pools.",
    synopsisSubcommandLabel = "COMMAND")
final class LvmThinPoolCommands {
  private final LvmCliSession session;

  LvmThinPoolCommands(LvmCliSession session) {
    this.session = session;
  }

  @Command(name = "create", description = "Create a thin pool in a volume group.")
  int create(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "GROUP", description = "The volume group.") StorageAddress group,
      @Parameters(paramLabel = "NAME", description = "Pool name.") String name,
      @Parameters(paramLabel = "SIZE", description = "Data size.") ByteSize size,
      @Option(
              names = "--metadata-size",
              paramLabel = "SIZE",
              description =
                  "Metadata size. LVM allocates a spare metadata volume of the same size.")
          @Nullable ByteSize metadata,
      @Option(
              names = "--chunk-size",
              paramLabel = "SIZE",
              description = "Chunk size: 64K to 1G. It cannot be changed later.")
          @Nullable ByteSize chunk,
      @Option(
              names = "--data-device",
              paramLabel = "DEVICE",
              description = "A device for the data; may be repeated.")
          @Nullable List<String> dataDevices,
      @Option(
              names = "--metadata-device",
              paramLabel = "DEVICE",
              description = "A device for the metadata; may be repeated.")
          @Nullable List<String> metadataDevices,
      @Option(names = "--profile", paramLabel = "NAME", description = "LVM metadata profile.")
          @Nullable String profile,
      @Mixin TagOptions tags)
      throws IOException {
    var pool =
        new ThinPoolSpec(
            name,
            size.bytes(),
            bytes(metadata),
            bytes(chunk),
            list(dataDevices),
            list(metadataDevices),
            profile,
            tags.list());
    return session.onGroup(options, group, (groups, at) -> groups.createThinPool(at, pool));
  }

  private static @Nullable Long bytes(@Nullable ByteSize size) {
    return size == null ? null : size.bytes();
  }

  private static List<String> list(@Nullable List<String> items) {
    return items == null ? List.of() : items;
  }

  @Command(
      name = "repair",
      description = {
        "Repair the metadata of an inactive thin pool, keeping the old copy.",
        "A second repair is refused: remaining damage requires manual recovery."
      })
  int repair(
      @Mixin DestructiveChangeOptions options,
      @Parameters(paramLabel = "POOL", description = "GROUP/POOL.") StorageAddress name)
      throws IOException {
    return session.onGroup(options, name, VolumeGroupService::repairThinPool);
  }
}
