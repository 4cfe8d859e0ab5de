package io.lumeo.cli.pools;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.storage.PropertyArguments;
import io.lumeo.service.pool.PoolSpec;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The format options of a new pool.
public final class PoolFormatOptions {

  /// Called by picocli.
  public PoolFormatOptions() {}

  @Option(
      names = "--data-size",
      paramLabel = "SIZE",
      description =
          "Data size (default: the size of an existing file or device; otherwise a sparse"
              + " file of 90 percent of the free space, at least 16GiB).")
  @Nullable ByteSize dataSize;

  @Option(
      names = "--meta-size",
      paramLabel = "SIZE",
      description = "Metadata size (default: derived from the data size).")
  @Nullable ByteSize metadataSize;

  @Option(
      names = "--block-size",
      paramLabel = "SIZE",
      defaultValue = "64K",
      description = "Size of a data block: 64K to 1G in steps of 64K (default: 64K).")
  ByteSize blockSize = new ByteSize(64 << 10);

  @Option(
      names = "--auto-extend-step",
      paramLabel = "SIZE",
      description = "Grow the data automatically by this size.")
  @Nullable ByteSize autoExtendStep;

  @Option(
      names = "--auto-extend-max",
      paramLabel = "SIZE",
      description = "Never grow beyond this size.")
  @Nullable ByteSize autoExtendMaximum;

  @Option(
      names = "--read-only",
      paramLabel = "BOOL",
      arity = "0..1",
      fallbackValue = "true",
      description = "Never write to the pool. A new pool keeps this as its property read-only.")
  @Nullable Boolean readOnly;

  @Option(
      names = {"-O", "--option"},
      paramLabel = "PROPERTY=VALUE",
      completionCandidates = PropertyArguments.PoolAssignments.class,
      description = "Set a property of a new pool, such as auto-extend=on; repeatable.")
  List<String> assignments = new ArrayList<>();

  /// Whether `--read-only` is given.
  public boolean isReadOnly() {
    return Objects.requireNonNullElse(readOnly, false);
  }

  /// The pool that the options describe.
  ///
  /// @throws StorageException.InvalidArgument if a property is invalid
  public PoolSpec spec() throws StorageException.InvalidArgument {
    var aliases =
        PropertyValues.NONE
            .with(PropertyTable.READ_ONLY, readOnly)
            .with(
                PropertyTable.AUTO_EXTEND,
                AutoExtend.ofStep(bytes(autoExtendStep), bytes(autoExtendMaximum)));
    var values = PropertyArguments.parse(Property.Scope.POOL, assignments, aliases);
    return new PoolSpec(
        bytes(dataSize),
        metadataSize == null ? 0 : metadataSize.bytes(),
        blockSize.bytes(),
        values);
  }

  private static @Nullable Long bytes(@Nullable ByteSize size) {
    return size == null ? null : size.bytes();
  }
}
