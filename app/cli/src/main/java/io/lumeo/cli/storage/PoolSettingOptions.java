package io.lumeo.cli.storage;

import io.lumeo.cli.ByteSize;
import io.lumeo.service.pool.PoolUpdateRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/// The options for pool settings, shared by `pool create` and `pool set`.
public final class PoolSettingOptions {
  /// Called by picocli.
  public PoolSettingOptions() {}

  @Option(
      names = "--low-water",
      paramLabel = "SIZE",
      description =
          "Raise a low-space event when free space falls below this size (initially none).")
  private @Nullable ByteSize lowWater;

  @Option(
      names = "--discard",
      paramLabel = "MODE",
      converter = DiscardModeConverter.class,
      description = "Discard mode: passdown, no-passdown or ignore (initially passdown).")
  private @Nullable String discard;

  @Option(
      names = "--zero-new-blocks",
      paramLabel = "BOOL",
      arity = "0..1",
      fallbackValue = "true",
      description = "Zero-fill new blocks that are only partly written (initially true).")
  private @Nullable Boolean zeroNewBlocks;

  @Option(
      names = "--error-if-no-space",
      paramLabel = "BOOL",
      arity = "0..1",
      fallbackValue = "true",
      description = "Fail writes instead of queuing them when the pool is full (initially false).")
  private @Nullable Boolean errorIfNoSpace;

  @Option(
      names = "--no-space-timeout",
      paramLabel = "SECONDS",
      description =
          "Seconds that writes wait for space in a full pool; 0 for no limit (initially 60).")
  private @Nullable Long noSpaceTimeoutSeconds;

  @Option(
      names = "--reserve-space",
      paramLabel = "BOOL",
      arity = "0..1",
      fallbackValue = "true",
      description = "Keep the whole data file allocated on its disk (initially false).")
  private @Nullable Boolean reserveSpace;

  @Option(
      names = "--commit-period",
      paramLabel = "SECONDS",
      description = "Seconds between automatic metadata commits, 1 to 300 (initially 1).")
  private @Nullable Long commitPeriodSeconds;

  @Option(
      names = "--read-only",
      paramLabel = "BOOL",
      arity = "0..1",
      fallbackValue = "true",
      description = "Never write to the pool (initially false).")
  private @Nullable Boolean readOnly;

  /// Whether the pool is asked to be read-only.
  public boolean isReadOnly() {
    return readOnly != null && readOnly;
  }

  /// Parses a discard mode. Also accepts LVM's spelling `nopassdown`.
  static final class DiscardModeConverter implements ITypeConverter<String> {
    @Override
    public String convert(String text) {
      var word = text.toLowerCase(Locale.ROOT).replace("no-passdown", "nopassdown");
      if (!List.of("passdown", "nopassdown", "ignore").contains(word)) {
        throw new TypeConversionException(
            "'%s' is not one of passdown, no-passdown, ignore".formatted(text));
      }
      return word;
    }
  }

  /// Returns the requested change, with a fixed auto-extend step and a maximum if they are given.
  public PoolUpdateRequest change(
      @Nullable ByteSize autoExtendStep, @Nullable ByteSize autoExtendMaximum) {
    return new PoolUpdateRequest(
        null,
        null,
        List.of(),
        bytes(lowWater),
        discard,
        zeroNewBlocks,
        readOnly,
        errorIfNoSpace,
        noSpaceTimeoutSeconds,
        bytes(autoExtendStep),
        bytes(autoExtendMaximum),
        commitPeriodSeconds,
        reserveSpace);
  }

  /// Describes the change: `low-water 1 MiB, discard ignore`.
  String describe(@Nullable ByteSize autoExtendStep, @Nullable ByteSize autoExtendMaximum) {
    var descriptions = new ArrayList<String>();
    addIfSet(descriptions, "low-water", lowWater);
    addIfSet(descriptions, "discard", "nopassdown".equals(discard) ? "no-passdown" : discard);
    addIfSet(descriptions, "zero-new-blocks", zeroNewBlocks);
    addIfSet(descriptions, "error-if-no-space", errorIfNoSpace);
    addIfSet(
        descriptions,
        "no-space-timeout",
        noSpaceTimeoutSeconds == null ? null : noSpaceTimeoutSeconds + " s");
    addIfSet(
        descriptions,
        "commit-period",
        commitPeriodSeconds == null ? null : commitPeriodSeconds + " s");
    addIfSet(descriptions, "reserve-space", reserveSpace);
    addIfSet(descriptions, "auto-extend-step", autoExtendStep);
    addIfSet(descriptions, "auto-extend-max", autoExtendMaximum);
    addIfSet(descriptions, "read-only", readOnly);
    return String.join(", ", descriptions);
  }

  private static void addIfSet(List<String> descriptions, String option, @Nullable Object value) {
    if (value != null) {
      descriptions.add(option + " " + value);
    }
  }

  private static @Nullable Long bytes(@Nullable ByteSize size) {
    return size == null ? null : size.bytes();
  }
}
