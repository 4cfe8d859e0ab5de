package io.lumeo.testing;

import java.io.IOException;

/// Signals a simulated power failure. Unflushed writes are lost or torn. See
/// [SimulatedPowerSupply].
public final class PowerCutException extends IOException {
  private static final long serialVersionUID = 1;

  PowerCutException(long operation) {
    super("the power was cut at operation " + operation);
  }
}
