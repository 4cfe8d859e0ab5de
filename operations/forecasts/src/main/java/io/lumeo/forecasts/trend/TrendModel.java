package io.lumeo.forecasts.trend;

/// A model fitted to a series, to predict values after its last.
public interface TrendModel {

  /// The level `steps` after the last value, without seasonality.
  double trend(double steps);

  /// The seasonal component; 0 if there is none.
  default double season(double steps) {
    return 0;
  }

  default double at(double steps) {
    return trend(steps) + season(steps);
  }

  /// Fits a model by one method.
  static TrendModel of(ForecastMethod method, double[] values) {
    return switch (method) {
      case THEIL_SEN_LINE -> TheilSenLine.fit(values);
      case DAMPED_TREND -> DampedTrend.fit(values);
      case WEEKLY_PATTERN -> HoltWintersModel.fit(values);
    };
  }
}
