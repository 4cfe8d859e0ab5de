package io.lumeo.forecasts;

import java.time.Duration;

/// The result of forecasting a series: a forecast, or too little data.
public sealed interface ForecastResult permits SeriesForecast, ForecastResult.InsufficientData {

  /// The history is too short or too sparse.
  ///
  /// @param history the available history
  /// @param needed the required history
  record InsufficientData(Duration history, int samples, Duration needed)
      implements ForecastResult {
    @Override
    public LimitCrossingEstimate reaches(double limit) {
      return LimitCrossingEstimate.never();
    }

    @Override
    public ForecastConfidence confidence(double limit) {
      return ForecastConfidence.INSUFFICIENT_DATA;
    }
  }

  /// When the series reaches `limit`; never, as far as is known, when there is too little data.
  LimitCrossingEstimate reaches(double limit);

  /// The confidence of [#reaches].
  ForecastConfidence confidence(double limit);
}
