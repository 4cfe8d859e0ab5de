package io.lumeo.service.pool;

import static io.lumeo.storage.property.PropertyTable.AUTO_EXTEND;

import io.lumeo.agent.forecast.AutoExtendRuleSet;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.policies.GrowthRule;
import io.lumeo.policies.SizeOrPercent;
import io.lumeo.problem.Message;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.StorageSystemHandle;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.service.policy.GrowthRuleService;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Presents the growth of a pool as one property. The pool's system stores and follows it if it
/// can, which needs no agent. Otherwise it is a growth rule in the configuration.
///
/// @param system the SYSTEM of the pool's address
record PoolGrowth(
    ServiceContext context,
    String system,
    Optional<Configuration> configuration,
    Inventory inventory,
    Pool pool) {

  /// The growth rule that decides the property, unless the pool's system does.
  Optional<GrowthSettings> decidingRule() {
    return ownRule().or(() -> matchingRule().filter(_ -> pool.properties().isDefault(AUTO_EXTEND)));
  }

  static AutoExtend toSetting(GrowthSettings rule) {
    long maximum = rule.maximumBytes().orElse(AutoExtend.UNLIMITED);
    return switch (rule.step()) {
      case SizeOrPercent.Percent(var percent) ->
          new AutoExtend.ByPercent(rule.thresholdPercent(), percent, maximum);
      case SizeOrPercent.Bytes(var bytes) ->
          new AutoExtend.BySize(rule.thresholdPercent(), bytes, maximum);
    };
  }

  /// Sets properties in the pool's system.
  interface SystemUpdate {
    ChangeSetResult apply(PropertyValues values) throws IOException;
  }

  /// Sets values that include the growth. A rule is edited only after all others are checked.
  ChangeSetResult set(StorageSystemHandle handle, PropertyValues values, SystemUpdate update)
      throws IOException {
    var wanted = values.get(AUTO_EXTEND);
    var own = ownRule();
    if (own.isEmpty() && isLeftToSystem(handle, wanted)) {
      warnOfSharedRule();
      return update.apply(
          values.with(AUTO_EXTEND, wanted.appliedTo(pool.properties().get(AUTO_EXTEND))));
    }
    boolean isOff = wanted instanceof AutoExtend.Off;
    boolean isDelegated =
        !isOff && own.filter(it -> it.mode() == GrowthRule.Mode.DELEGATE).isPresent();
    var rest = values.filter(property -> !property.equals(AUTO_EXTEND));
    if (pool.autoExtend() != null && !isDelegated) {
      rest = rest.with(AUTO_EXTEND, new AutoExtend.Off()); // or it would be extended twice
    }
    ChangeRunner.check(
        context, handle, ChangeSet.of(Change.SetProperties.ofPool(pool.uuid(), rest)));
    var setting = asRule(wanted, own);
    new GrowthRuleService(context)
        .setForPool(system, pool.uuid(), own.isPresent() ? wanted : setting);
    if (isOff) {
      warnOfSharedRule();
    }
    var result = update.apply(rest).results().getFirst();
    return new ChangeSetResult(
        List.of(withRuleStep(result, PropertyValues.of(AUTO_EXTEND, setting))),
        "set " + values.with(AUTO_EXTEND, setting),
        List.of(),
        List.of(),
        List.of());
  }

  private void warnOfSharedRule() {
    var others = new ArrayList<>(configuration.map(Configuration::growth).orElse(List.of()));
    ownRule().ifPresent(others::remove);
    new AutoExtendRuleSet(others)
        .of(inventory, pool)
        .ifPresent(rule ->
            context.warn(
                "growth rule '%s' also applies to this pool; edit the configuration to change that"
                    .formatted(rule.name())));
  }

  /// The complete setting of the rule after a request. A rule always has a threshold.
  private AutoExtend asRule(AutoExtend wanted, Optional<GrowthSettings> own) {
    var setting =
        wanted.appliedTo(own.map(PoolGrowth::toSetting).orElse(pool.properties().get(AUTO_EXTEND)));
    return setting instanceof AutoExtend.BySize(var at, var step, var maximum) && at == null
        ? new AutoExtend.BySize(
            own.map(GrowthSettings::thresholdPercent).orElse(AutoExtend.DEFAULT_THRESHOLD_PERCENT),
            step,
            maximum)
        : setting;
  }

  /// Shows the edit as the first step of the system's plan, which may have no others.
  private static ChangeResult withRuleStep(ChangeResult result, PropertyValues growth) {
    var step = Message.of("set %s in the pool's growth rule", growth);
    var effect = Message.of("the configuration has %s for the pool", growth);
    var plan = result.plan();
    return new ChangeResult(
        plan.withFirstStep(step)
            .withEffect(effect)
            .withNotes(plan.isEmpty() ? List.of() : plan.notes()),
        result.inventory(),
        result
            .outcome()
            .map(outcome ->
                plan.isEmpty()
                    ? new PlanOutcome(
                        plan.id(),
                        PlanOutcome.Result.DONE,
                        List.of(),
                        List.of(effect.text()),
                        List.of())
                    : outcome.withEffect(effect.text())));
  }

  /// Also true if no rule could do it either, so that the system's refusal is reported.
  private boolean isLeftToSystem(StorageSystemHandle handle, AutoExtend wanted)
      throws StorageException {
    try {
      var _ =
          handle.host().system().plan(Change.SetProperties.of(pool.uuid(), AUTO_EXTEND, wanted));
      return true;
    } catch (StorageException.Unsupported _) {
      return wanted instanceof AutoExtend.Off
          || configuration.isEmpty()
          || !pool.supports(StorageCapability.EXTEND_DATA);
    }
  }

  private Optional<GrowthSettings> ownRule() {
    return configuration.flatMap(all -> GrowthRuleService.ownRule(all, inventory, pool));
  }

  private Optional<GrowthSettings> matchingRule() {
    return configuration.flatMap(all -> new AutoExtendRuleSet(all.growth()).of(inventory, pool));
  }
}
