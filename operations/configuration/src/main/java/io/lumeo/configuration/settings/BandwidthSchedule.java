package io.lumeo.configuration.settings;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.InvalidConfigValueException;
import java.time.LocalTime;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// A bandwidth limit that may depend on the time of day: `10MiB`, or `08:00,1MiB 18:00,off`. The
/// notation is that of rclone's `--bwlimit`, without its weekdays.
///
/// @param text as it was written
/// @param rates the bytes per second from each time on, empty for no limit; the last one lasts
///   until the first of the next day
public record BandwidthSchedule(String text, NavigableMap<LocalTime, OptionalLong> rates) {
  public static final BandwidthSchedule UNLIMITED =
      new BandwidthSchedule("off", new TreeMap<>(Map.of(LocalTime.MIDNIGHT, OptionalLong.empty())));

  static final ConfigScalarType<BandwidthSchedule> TYPE =
      ConfigScalarType.text(
          "a rate per second such as 10MiB, or rates by time such as '08:00,1MiB 18:00,off'",
          Map.of(),
          BandwidthSchedule::parse);

  private static final long MIN_BYTES_PER_SECOND = 16 << 10;
  private static final Pattern STEP =
      Pattern.compile("\\G[\\s,;]*([01]?\\d|2[0-3]):([0-5]\\d)\\s*,\\s*(off|[\\d.]+ ?[A-Za-z/]*)");

  public BandwidthSchedule {
    rates = Collections.unmodifiableNavigableMap(new TreeMap<>(rates));
  }

  /// Parses a limit.
  ///
  /// @throws InvalidConfigValueException if it is malformed, or a rate is too low to make progress
  public static BandwidthSchedule parse(String written) throws InvalidConfigValueException {
    var text = written.strip();
    var rates = new TreeMap<LocalTime, OptionalLong>();
    if (!text.contains(":")) {
      rates.put(LocalTime.MIDNIGHT, rate(text));
      return new BandwidthSchedule(text, rates);
    }
    int end = 0;
    for (var step = STEP.matcher(text); step.find(); end = step.end()) {
      var time = LocalTime.of(Integer.parseInt(step.group(1)), Integer.parseInt(step.group(2)));
      if (rates.put(time, rate(step.group(3).strip())) != null) {
        throw new InvalidConfigValueException("has two rates for " + time);
      }
    }
    if (end < text.length()) {
      throw new InvalidConfigValueException(
          "is not a list of TIME,RATE such as '08:00,1MiB 18:00,off'", end);
    }
    return new BandwidthSchedule(text, rates);
  }

  /// Like [#parse], for the argument of a command.
  public static BandwidthSchedule parseArgument(String text) throws StorageException {
    try {
      return parse(text);
    } catch (InvalidConfigValueException e) {
      throw new StorageException.InvalidArgument(
          "the bandwidth limit '%s' %s".formatted(HumanFormat.sanitize(text), e.message()));
    }
  }

  /// The limit at a time of day; empty if there is none.
  ///
  /// @param time called only if the limit depends on it, since loading a time zone is slow
  public OptionalLong bytesPerSecond(Supplier<LocalTime> time) {
    var begun = rates.size() == 1 ? null : rates.floorEntry(time.get());
    return Objects.requireNonNullElse(begun, rates.lastEntry()).getValue();
  }

  private static OptionalLong rate(String text) throws InvalidConfigValueException {
    if (text.equals("off")) {
      return OptionalLong.empty();
    }
    long bytes = ConfigScalarTypes.rate(text);
    if (bytes < MIN_BYTES_PER_SECOND) {
      throw new InvalidConfigValueException(
          "has a rate below %s per second; write 'off' for no limit"
              .formatted(HumanFormat.bytes(MIN_BYTES_PER_SECOND)));
    }
    return OptionalLong.of(bytes);
  }
}
