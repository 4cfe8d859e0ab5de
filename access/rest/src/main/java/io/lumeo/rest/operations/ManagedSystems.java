package io.lumeo.rest.operations;

import io.lumeo.accounts.Caller;
import io.lumeo.agent.AgentState;
import io.lumeo.agent.EmbeddedAgent;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.watch.Watch;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationFolder;
import io.lumeo.configuration.HostSettings;
import io.lumeo.rest.Call;
import io.lumeo.rest.Route;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// All that is looked after, as the resources ask for it: the agent of this process, what it has
/// seen and what it is told.
///
/// @param files of the configuration
public record ManagedSystems(EmbeddedAgent agent, Watch watch, ConfigurationFolder files) {
  /// One configured system, and the latest look at it if there was one.
  record Member(HostSettings settings, Optional<PollResult> look) {
    String name() {
      return settings.name();
    }

    /// The means to do something there.
    ///
    /// @throws StorageException.Failed if nobody has looked at it yet
    HostSetup setup() throws StorageException {
      return look.map(PollResult::host)
          .orElseThrow(() ->
              new StorageException.Failed(
                  "%s was not looked at yet; try again in a moment".formatted(name())));
    }

    /// What it holds, as far as is known. A system that is cheap to ask says what is so now; others
    /// are not kept busy by those who watch them.
    Optional<Inventory> inventory() {
      if (look.isPresent() && look.get().host().system().isInventoryCheap()) {
        try {
          return Optional.of(look.get().host().system().inventory());
        } catch (StorageFailure _) {
          return Optional.ofNullable(known()); // that it does not answer, its look will say
        }
      }
      return Optional.ofNullable(known());
    }

    private @Nullable Inventory known() {
      return switch (look.orElse(null)) {
        case PollResult.Seen latest -> latest.inventory();
        case PollResult.Missed missed -> missed.last();
        case null -> null;
      };
    }
  }

  /// Lets a caller who has changed a system see that at once, in lists and in alerts.
  void refresh(String system, Call call) throws StorageException {
    agent.refresh(system);
    if (!call.flag(Route.DRY_RUN)) {
      watch.recheck(system);
    }
  }

  AgentState state() {
    return agent.state();
  }

  Configuration configuration() {
    return state().configuration().get();
  }

  /// As finely as moments are kept.
  Instant now() {
    return state().time().instant().truncatedTo(ChronoUnit.MILLIS);
  }

  /// All configured systems, in the order of the file.
  List<Member> members() {
    var looks =
        watch.looks().stream().collect(Collectors.toMap(look -> look.host().name(), look -> look));
    return configuration().hosts().stream()
        .map(host -> new Member(host, Optional.ofNullable(looks.get(host.name()))))
        .toList();
  }

  /// One of them, or all.
  ///
  /// @throws StorageException.NotFound if there is none of that name
  List<Member> members(Optional<String> name) throws StorageException {
    if (name.isEmpty()) {
      return members();
    }
    return List.of(member(name.get()));
  }

  Member member(String name) throws StorageException {
    return members().stream()
        .filter(member -> member.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new StorageException.NotFound(
                "there is no system '%s'; the configuration has %s"
                    .formatted(
                        name,
                        configuration().hosts().stream()
                            .map(HostSettings::name)
                            .collect(Collectors.joining(", ")))));
  }

  /// What all systems hold that were ever seen, or one of them.
  List<Inventory> inventories(Optional<String> system) throws StorageException {
    var inventories = new ArrayList<Inventory>();
    for (var member : members(system)) {
      member.inventory().ifPresent(inventories::add);
    }
    return inventories;
  }

  /// Who wants something, as the record calls people.
  static String actor(Caller caller) {
    return switch (caller.via()) {
      case OWNER, NOBODY -> caller.name();
      case TOKEN -> "token:" + caller.name();
      case SESSION -> "user:" + caller.name();
    };
  }
}
