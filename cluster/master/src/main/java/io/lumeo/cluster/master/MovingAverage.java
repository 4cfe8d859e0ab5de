package io.lumeo.cluster.master;

/// An exponentially weighted average of about the last hundred samples.
final class MovingAverage {
  private double value;

  void add(double sample) {
    value += (sample - value) / 100;
  }

  void reset() {
    value = 0;
  }

  double value() {
    return value;
  }
}
