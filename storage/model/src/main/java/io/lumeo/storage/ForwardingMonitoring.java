package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.storage.ForwardingStorageSystem.Router;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Passes every call on to [StorageSystem#monitoring] of another system. A decorator overrides the
/// calls that it changes.
public class ForwardingMonitoring implements SystemMonitoring {
  private final Router router;

  /// Forwards to one system.
  public ForwardingMonitoring(StorageSystem system) {
    this(Router.to(system));
  }

  /// Forwards to the system that `router` chooses for each call.
  public ForwardingMonitoring(Router router) {
    this.router = router;
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    return router.forward(target -> target.monitoring().diagnose(advisors));
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageException {
    return router.forward(target -> target.monitoring().details(uuid));
  }

  @Override
  public List<UsageSample> usage() throws StorageException {
    return router.forward(target -> target.monitoring().usage());
  }

  @Override
  public IoSample ioCounters(Inventory seen) throws StorageException {
    return router.forward(target -> target.monitoring().ioCounters(seen));
  }
}
