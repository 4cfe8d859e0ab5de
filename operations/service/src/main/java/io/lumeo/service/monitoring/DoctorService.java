package io.lumeo.service.monitoring;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.runs.GrowthItem;
import io.lumeo.agent.watch.OnDemandMonitoring;
import io.lumeo.alerts.Rules;
import io.lumeo.configuration.Configuration;
import io.lumeo.policies.GrowthRule;
import io.lumeo.problem.Severity;
import io.lumeo.reports.doctor.Doctor;
import io.lumeo.reports.doctor.Examination;
import io.lumeo.service.local.LocalContext;
import io.lumeo.service.local.LocatedSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Checks systems for problems and suggests remedies. It changes nothing.
public record DoctorService(LocalContext context) {
  /// The problems of the systems that answered.
  ///
  /// @param examined their names, if none was requested
  /// @param skipped the names of the other known systems
  /// @param failure of the first that did not answer, or null
  public record Report(
      Examination examination,
      List<String> examined,
      List<String> skipped,
      @Nullable StorageSystemException failure) {
    /// Whether any problem is a warning or worse.
    public boolean hasProblems() {
      return examination.count(Severity.CRITICAL) + examination.count(Severity.WARNING) > 0;
    }
  }

  /// Examines the system that is named, else those of this directory or host.
  ///
  /// @throws StorageSystemException if the system cannot be read or the object does not exist
  /// @throws IOException if the configuration is unreadable or invalid
  public Report examine(String name) throws StorageSystemException, IOException {

    if (!name.isEmpty() || context.selector().choosesSystem()) {
      return new Report(examine(context.locator().locate(name)), List.of(), List.of(), null);
    }
    var locator = context.locator();
    var warnings = new ArrayList<String>();
    var all = locator.all(warnings::add);
    var examinations = new ArrayList<Examination>();
    var examined = new ArrayList<String>();
    StorageSystemException first = null;
    for (var located : locator.here(all)) {
      try {
        examinations.add(examine(located));
        examined.add(located.name());
      } catch (StorageSystemException failure) {
        if (first == null) {
          first = failure;
        } else {
          warnings.add("skipping %s: %s".formatted(located.name(), failure.getMessage()));
        }
      }
    }
    warnings.forEach(context::warn);
    if (examinations.isEmpty()) {
      throw Objects.requireNonNull(first);
    }
    return new Report(
        together(examinations),
        examined,
        all.stream().map(LocatedSystem::name).filter(one -> !examined.contains(one)).toList(),
        first);
  }

  private static Examination together(List<Examination> all) {
    return new Examination(
        all.stream().map(Examination::system).collect(Collectors.joining(", ")),
        all.getFirst().takenAt(),
        all.stream().flatMap(one -> one.findings().stream()).toList(),
        all.stream().flatMap(one -> one.gauges().stream()).toList());
  }

  private Examination examine(LocatedSystem target) throws StorageSystemException, IOException {
    var located = target.configured();
    var host = located.setup();
    var configuration = located.configuration();
    var words = target.commandOptions(context.selector());
    var diagnosis = host.system().diagnose(inventory -> host.advisor(inventory, words));
    var inventory = diagnosis.inventory();
    var rules = configuration.map(OnDemandMonitoring::rules).orElse(Rules.defaults());
    return knowing(
        configuration, inventory, Doctor.examine(diagnosis, host.advisor(inventory, words), rules));
  }

  /// Accounts for the pools that the configuration's growth rules extend.
  private Examination knowing(
      Optional<Configuration> configuration, Inventory inventory, Examination examination) {
    var extended =
        configuration.stream()
            .flatMap(rules ->
                GrowthItem.of(inventory.system(), inventory, rules.growth(), ForecastSource.none())
                    .stream())
            .filter(item -> item.rule().mode() == GrowthRule.Mode.MANAGED)
            .map(GrowthItem::uuid)
            .collect(Collectors.toUnmodifiableSet());
    return extended.isEmpty()
        ? examination
        : examination.whereLumeoExtends(extended, isWatched(configuration.orElseThrow()));
  }

  /// Whether an agent is known to run here. An unreachable state must not prevent the report on the
  /// host.
  private boolean isWatched(Configuration configuration) {
    try {
      return context.environment().agentOf(configuration).isPresent();
    } catch (IOException unknown) {
      return false;
    }
  }
}
