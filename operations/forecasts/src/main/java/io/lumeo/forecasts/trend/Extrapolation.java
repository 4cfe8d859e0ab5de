package io.lumeo.forecasts.trend;

/// Extrapolates with a fit up to its horizon, then with the line through the whole history. A
/// damped trend is right for a week or two, but over a year it would predict that growth ends. A
/// fit that is still steeper than the line keeps its slope.
///
/// @param horizonSteps how far the fit itself is followed
/// @param slopeBeyond for each step after that
public record Extrapolation(TrendModel fit, int horizonSteps, double slopeBeyond) {

  /// Combines a fit and the line through the same values.
  public static Extrapolation of(TrendModel fit, TheilSenLine line, int horizonSteps) {
    var own = fit.trend(horizonSteps) - fit.trend(horizonSteps - 1.0);
    return new Extrapolation(fit, horizonSteps, Math.max(line.slope(), own));
  }

  /// The level `steps` after the last value, without seasonality.
  public double trend(double steps) {
    return steps <= horizonSteps
        ? fit.trend(steps)
        : fit.trend(horizonSteps) + slopeBeyond * (steps - horizonSteps);
  }

  public double at(double steps) {
    return trend(steps) + fit.season(steps);
  }
}
