package io.lumeo.service.change;

import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ChangeSetResult.Deselection;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Determines how a manual change affects the policies of one host. It performs no I/O, so it
/// cannot make the change fail.
///
/// @param host the configured host name
/// @param configuration empty if none covers the host
record PolicyImpactAnalyzer(String host, Optional<Configuration> configuration) {
  /// The policies that select some of these volumes and no others.
  List<String> policiesSelectingOnly(List<Volume> volumes, Inventory inventory) {
    return policies()
        .filter(policy -> {
          var selected = policy.volumes(host, inventory);
          return !selected.isEmpty() && volumes.containsAll(selected);
        })
        .map(ResolvedPolicy::id)
        .toList();
  }

  List<Deselection> deselections(Volume volume, String newName, Inventory before) {
    var renamed = volume.withName(newName);
    var after = before.withVolume(renamed);
    return policies()
        .filter(policy -> policy.losesByRename(host, before, volume, newName))
        .map(policy ->
            new Deselection(
                policy.id(), newName, remedy(policy.settings(), volume, renamed, after)))
        .toList();
  }

  private Stream<ResolvedPolicy> policies() {
    return configuration.stream().flatMap(it -> it.policies().stream()).map(ResolvedPolicy::of);
  }

  private Remedy remedy(PolicySettings policy, Volume old, Volume renamed, Inventory after) {
    var paths = new LinkedHashSet<String>();
    for (var selector : policy.volumes()) {
      var isOldName = path(selector).equals(after.nameOf(old)) && isPlain(selector);
      paths.add(isOldName ? after.nameOf(renamed) : path(selector));
    }
    paths.add(after.nameOf(renamed));
    if (!policy.volumes().stream().allMatch(this::isPlain)
        || !restoresSelection(paths, policy, renamed, after)) {
      return RemedyAction.SHOW_POLICY
          .of(policy.id())
          .withInstruction("update the policy's volumes in the configuration: {command}")
          .withOptions(options(List.of()));
    }
    return RemedyAction.EDIT_POLICY
        .of(policy.id())
        .withInstruction("to keep taking snapshots: {command}")
        .withOptions(options(List.copyOf(paths)));
  }

  /// `policy set` replaces all selectors, and an address has no tags and one host.
  private boolean isPlain(VolumeSelector selector) {
    return selector.tags().isEmpty() && selector.host().text().equals(host);
  }

  private static String path(VolumeSelector selector) {
    return selector.pool() + "/" + selector.name();
  }

  /// Whether `policy set` takes these paths, and the policy then selects the volume.
  private boolean restoresSelection(
      Iterable<String> paths, PolicySettings policy, Volume renamed, Inventory after) {
    var names = new VolumeNameResolver(after);
    var selectors = new ArrayList<VolumeSelector>();
    try {
      for (var path : paths) {
        selectors.add(PolicyEditor.selector(names, path));
      }
    } catch (StorageException _) {
      return false; // another of its volumes is missing, possibly only temporarily
    }
    return VolumeSelection.selected(host, after, selectors, policy.except()).contains(renamed);
  }

  /// Includes the file and the host, so that the command works in any directory.
  private List<String> options(List<String> paths) {
    var arguments = new ArrayList<String>();
    paths.forEach(
        path -> arguments.addAll(List.of("--volume", new StorageAddress(host, path).toString())));
    configuration
        .flatMap(Configuration::file)
        .ifPresent(file -> arguments.addAll(List.of("--config", file.toString())));
    return arguments;
  }
}
