package io.lumeo.cli.storage;

import io.lumeo.cli.ByteSize;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/// The options that are aliases of pool properties, shared by `pool create` and `pool set`.
public final class PoolSettingOptions {
  /// Called by picocli.
  public PoolSettingOptions() {}

  @Option(
      names = "--low-water",
      paramLabel = "SIZE",
      description = "Same as the property low-water.")
  private @Nullable ByteSize lowWater;

  @Option(
      names = "--discard",
      paramLabel = "MODE",
      converter = DiscardModeConverter.class,
      description = "Same as the property discard.")
  private @Nullable DiscardPolicy discard;

  @Option(
      names = "--zero-new-blocks",
      paramLabel = "BOOL",
      arity = "0..1",
      fallbackValue = "true",
      description = "Same as the property zero-new-blocks.")
  private @Nullable Boolean zeroNewBlocks;

  @Option(
      names = "--error-if-no-space",
      paramLabel = "BOOL",
      arity = "0..1",
      fallbackValue = "true",
      description = "Same as the property error-if-no-space.")
  private @Nullable Boolean errorIfNoSpace;

  @Option(
      names = "--no-space-timeout",
      paramLabel = "SECONDS",
      description = "Same as the property no-space-timeout.")
  private @Nullable Long noSpaceTimeoutSeconds;

  @Option(
      names = "--reserve-space",
      paramLabel = "BOOL",
      arity = "0..1",
      fallbackValue = "true",
      description = "Same as the property reserve-space.")
  private @Nullable Boolean reserveSpace;

  @Option(
      names = "--commit-period",
      paramLabel = "SECONDS",
      description = "Same as the property commit-period.")
  private @Nullable Long commitPeriodSeconds;

  @Option(
      names = "--read-only",
      paramLabel = "BOOL",
      arity = "0..1",
      fallbackValue = "true",
      description = "Same as the property read-only.")
  private @Nullable Boolean readOnly;

  /// The values of the options that are given.
  public PropertyValues values() {
    return PropertyValues.NONE
        .with(PropertyTable.LOW_WATER, lowWater == null ? null : lowWater.bytes())
        .with(PropertyTable.DISCARD, discard)
        .with(PropertyTable.ZERO_NEW_BLOCKS, zeroNewBlocks)
        .with(PropertyTable.ERROR_IF_NO_SPACE, errorIfNoSpace)
        .with(PropertyTable.NO_SPACE_TIMEOUT, noSpaceTimeoutSeconds)
        .with(PropertyTable.RESERVE_SPACE, reserveSpace)
        .with(PropertyTable.COMMIT_PERIOD, commitPeriodSeconds)
        .with(PropertyTable.READ_ONLY, readOnly);
  }

  /// Parses a discard mode as its property does.
  static final class DiscardModeConverter implements ITypeConverter<DiscardPolicy> {
    @Override
    public DiscardPolicy convert(String text) {
      try {
        return PropertyTable.DISCARD.type().parse(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(String.valueOf(e.getMessage()));
      }
    }
  }
}
