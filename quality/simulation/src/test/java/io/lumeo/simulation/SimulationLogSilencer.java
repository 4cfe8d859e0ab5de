package io.lumeo.simulation;

import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Turns the cluster's log off for the tests of this package, which have a trace instead, and on
/// again for others in the same JVM. JUnit auto-detects it.
public final class SimulationLogSilencer implements BeforeAllCallback {
  /// A strong reference, because a garbage-collected logger loses its level.
  private static final Logger CLUSTER = Logger.getLogger("io.lumeo.cluster");

  @Override
  public void beforeAll(ExtensionContext context) {
    boolean isSimulation =
        context.getRequiredTestClass().getPackageName().equals(getClass().getPackageName());
    CLUSTER.setLevel(isSimulation ? Level.OFF : null);
  }
}
