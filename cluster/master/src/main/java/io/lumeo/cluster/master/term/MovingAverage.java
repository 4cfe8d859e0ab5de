package io.lumeo.cluster.master.term;

/// An exponentially weighted average of about the last hundred samples.
public final class MovingAverage {
  private double value;

  public void add(double sample) {
    value += (sample - value) / 100;
  }

  public void reset() {
    value = 0;
  }

  public double value() {
    return value;
  }
}
