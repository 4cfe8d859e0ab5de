package io.lumeo.service.change;

import io.lumeo.agent.monitoring.OverProvisioningGuard;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AdmissionCheck;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// The admission checks of manual changes: the caller's permissions and the over-provisioning
/// limits.
public final class ManualChangeChecks {
  private ManualChangeChecks() {}

  public static AdmissionCheck of(
      ServiceContext context, String host, Optional<Configuration> configuration) {
    return (system, change) -> {
      var authorizer = new EffectAuthorizer(context);
      authorizer.authorize(system, change);
      authorizer.authorizeSelection(
          configuration.map(Configuration::policies).orElse(List.of()), host, system, change);
      return configuration.isPresent() && OverProvisioningGuard.appliesTo(change)
          ? checkLimits(context, configuration.get(), system, change)
          : new AdmissionCheck.Allowed();
    };
  }

  private static AdmissionCheck.Verdict checkLimits(
      ServiceContext context, Configuration configuration, StorageSystem system, Change change)
      throws StorageException {
    try {
      return context.withState(
          configuration,
          "samples",
          samples ->
              new OverProvisioningGuard(configuration, samples)
                  .check(
                      system.inventory(OverProvisioningGuard.scopeOf(change)),
                      change,
                      context.now()));
    } catch (StorageException e) {
      throw e;
    } catch (IOException e) {
      throw new StorageException.Refused(
          "cannot read the agent's usage samples: " + e.getMessage());
    }
  }
}
