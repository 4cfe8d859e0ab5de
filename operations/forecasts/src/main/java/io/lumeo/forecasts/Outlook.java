package io.lumeo.forecasts;

import java.time.Duration;

/// The result of forecasting a series: a forecast, or too little data.
public sealed interface Outlook permits Forecast, Outlook.TooLittleData {

  /// The history is too short or too sparse.
  ///
  /// @param history the available history
  /// @param needed the required history
  record TooLittleData(Duration history, int samples, Duration needed) implements Outlook {
    @Override
    public Crossing reaches(double limit) {
      return Crossing.never();
    }

    @Override
    public Confidence confidence(double limit) {
      return Confidence.INSUFFICIENT_DATA;
    }
  }

  /// When the series reaches `limit`; never, as far as is known, when there is too little data.
  Crossing reaches(double limit);

  /// The confidence of [#reaches].
  Confidence confidence(double limit);
}
