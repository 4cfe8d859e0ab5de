package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.policies.SizeOrPercent;
import io.lumeo.storage.property.AutoExtend;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/// The auto-extend options of `volume set` and `pool set`.
final class AutoExtendOptions {
  @Option(
      names = "--auto-extend",
      description = "Grow automatically; implied by the options below.")
  private boolean enable;

  @Option(
      names = "--auto-extend-at",
      paramLabel = "PERCENT",
      converter = ThresholdConverter.class,
      description = "Grow when it is this full (initially 80).")
  @Nullable Integer thresholdPercent;

  @Option(
      names = "--auto-extend-step",
      paramLabel = "AMOUNT",
      converter = StepConverter.class,
      description = "Grow by this percentage or size (initially 20%%).")
  @Nullable SizeOrPercent step;

  @Option(
      names = "--auto-extend-max",
      paramLabel = "SIZE",
      description = "Never grow beyond this size (initially unlimited).")
  @Nullable ByteSize maximum;

  @Option(names = "--no-auto-extend", description = "Stop growing automatically.")
  private boolean disable;

  /// Whether none of the options is given.
  boolean isEmpty() {
    return !enable && !disable && thresholdPercent == null && step == null && maximum == null;
  }

  /// Whether auto-extend is turned off.
  ///
  /// @throws StorageException.InvalidArgument if the options contradict each other
  boolean disables() throws StorageException {
    if (disable && (enable || thresholdPercent != null || step != null || maximum != null)) {
      throw new StorageException.InvalidArgument(
          "--no-auto-extend cannot be combined with other auto-extend options");
    }
    return disable;
  }

  /// The value of a pool's property for which the options stand; null if none is given.
  @Nullable AutoExtend toProperty() throws StorageException {
    if (disables() || Objects.equals(thresholdPercent, 0)) {
      return new AutoExtend.Off();
    }
    int threshold =
        Objects.requireNonNullElse(thresholdPercent, AutoExtend.DEFAULT_THRESHOLD_PERCENT);
    return switch (step) {
      case SizeOrPercent.Percent(var percent) ->
          new AutoExtend.ByPercent(threshold, percent, maximumBytes());
      case SizeOrPercent.Bytes(var bytes) ->
          thresholdPercent == null
              ? AutoExtend.ofStep(bytes, maximumBytes())
              : new AutoExtend.BySize(threshold, bytes, maximumBytes());
      case null ->
          enable || thresholdPercent != null
              ? new AutoExtend.ByPercent(threshold, AutoExtend.DEFAULT_STEP_PERCENT, maximumBytes())
              : AutoExtend.ofStep(null, maximumBytes());
    };
  }

  @Nullable Long maximumBytes() {
    return maximum == null ? null : maximum.bytes();
  }

  /// Parses `80` or `80%`.
  static final class ThresholdConverter implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      if (!text.matches("[0-9]{1,2}%?")) {
        throw new TypeConversionException("'%s' is not a percentage below 100".formatted(text));
      }
      return Integer.valueOf(text.replace("%", ""));
    }
  }

  /// Parses `20%` or `10G`.
  static final class StepConverter implements ITypeConverter<SizeOrPercent> {
    @Override
    public SizeOrPercent convert(String text) {
      if (text.matches("([0-9]{1,3}|1000) ?%")) {
        return new SizeOrPercent.Percent(Integer.parseInt(text.replace("%", "").strip()));
      }
      if (text.matches("[1-9][0-9]{0,2}")) {
        throw new TypeConversionException(
            "'%1$s' needs a unit, such as %1$s%% or %1$sG".formatted(text));
      }
      return new SizeOrPercent.Bytes(new ByteSize.Converter().convert(text).bytes());
    }
  }
}
