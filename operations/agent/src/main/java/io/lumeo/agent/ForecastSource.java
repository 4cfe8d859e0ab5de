package io.lumeo.agent;

import io.lumeo.policies.AutoExtendTargetKind;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/// Fill rates and time-to-full forecasts for pools and volumes.
public interface ForecastSource {

  /// The recent fill rate in bytes per hour, at least 0; empty if unknown.
  ///
  /// @param system the name of the host
  /// @param uuid of the pool or volume
  OptionalLong fillBytesPerHour(String system, String uuid, AutoExtendTargetKind target);

  /// The earliest time to full (the forecast's P10); empty without a forecast, or if it does not
  /// fill.
  Optional<Duration> timeToFull(String system, String uuid, AutoExtendTargetKind target);

  /// A source without forecasts.
  static ForecastSource none() {
    return new ForecastSource() {
      @Override
      public OptionalLong fillBytesPerHour(
          String system, String uuid, AutoExtendTargetKind target) {
        return OptionalLong.empty();
      }

      @Override
      public Optional<Duration> timeToFull(
          String system, String uuid, AutoExtendTargetKind target) {
        return Optional.empty();
      }
    };
  }
}
