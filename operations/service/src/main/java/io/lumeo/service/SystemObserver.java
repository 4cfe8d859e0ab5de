package io.lumeo.service;

import io.lumeo.alerts.AlertDetails;
import io.lumeo.problem.Problem;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.state.StateDatabase;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The source of inventories, alerts and forecasts. A command polls the systems and reads the state
/// database; a server answers from its agent's memory, so that viewers cause no load.
public interface SystemObserver {

  /// The options with which the caller selected a system.
  StorageSystemSelector selector();

  /// Finds the SYSTEM of an address.
  ObservedSystem locate(String system) throws IOException;

  /// Like [#locate], but a server takes the inventory from its last poll even if a fresh one is
  /// cheap, because that would wait for a change that hangs.
  default ObservedSystem locateAsPolled(String system) throws IOException {
    return locate(system);
  }

  /// All known systems.
  List<? extends ObservedSystem> all() throws IOException;

  /// All known systems, and those that a health check covers unless one is named.
  DefaultScope defaultScope() throws IOException;

  /// The problems of this host's attached volumes, which are found even if their systems do not
  /// answer. A server reports them with each system instead.
  ///
  /// @param system the SYSTEM of an address; empty for the selected one, or else for all
  default List<Problem> attachmentProblems(String system) throws IOException {
    return List.of();
  }

  /// The problems of the programs with which this host attaches the volumes of a system.
  default List<Problem> programProblems() throws IOException {
    return List.of();
  }

  /// The failed and stuck components of the server on this host that serves or manages a system. A
  /// server's own API has a separate route for them.
  ///
  /// @param system the SYSTEM of an address; empty for the selected one
  default List<Problem> serverFaults(String system) {
    return List.of();
  }

  /// The firing, pending and recently resolved alerts of one system, or of all.
  List<AlertDetails> alerts(@Nullable String system) throws IOException;

  /// The forecasts of one system, or of all.
  ///
  /// @param opened receives the databases that the forecasts read, for the caller to close
  HostResults<StorageSystemForecast> forecasts(
      @Nullable String system, Consumer<StateDatabase> opened) throws IOException;

  /// The known systems, and those among them that are checked by default.
  record DefaultScope(List<? extends ObservedSystem> all, List<? extends ObservedSystem> checked) {}
}
