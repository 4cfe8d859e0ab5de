package io.lumeo.thin;

/// The operating mode of a pool, as in the kernel, from best to worst.
public enum PoolMode {
  /// Normal operation.
  WRITE("rw"),
  /// No data block is free. Writes to mapped, unshared blocks succeed; other writes wait or fail.
  OUT_OF_DATA_SPACE("out_of_data_space"),
  /// No metadata block is free. Reads succeed. Extending the metadata ends this mode.
  OUT_OF_METADATA_SPACE("ro"),
  /// Reads succeed and changes are rejected. Entered on request or after a failed commit.
  READ_ONLY("ro"),
  /// All I/O fails.
  FAIL("Fail");

  private final String kernelName;

  PoolMode(String kernelName) {
    this.kernelName = kernelName;
  }

  /// The keyword in the kernel's status line.
  public String kernelName() {
    return kernelName;
  }
}
