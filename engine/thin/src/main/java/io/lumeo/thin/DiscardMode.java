package io.lumeo.thin;

/// A pool's discard handling, named as in the kernel.
public enum DiscardMode {
  /// Unmap, and punch unreferenced blocks out of the data file.
  PASSDOWN("discard_passdown"),
  /// Unmap only.
  NO_PASSDOWN("no_discard_passdown"),
  /// Discards succeed but have no effect.
  IGNORE("ignore_discard");

  private final String kernelName;

  DiscardMode(String kernelName) {
    this.kernelName = kernelName;
  }

  /// The keyword in the kernel's table and status lines.
  public String kernelName() {
    return kernelName;
  }
}
