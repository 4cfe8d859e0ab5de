package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.PolicyResources.POLICIES;
import static io.lumeo.rest.operations.PolicyResources.POLICY;
import static io.lumeo.rest.operations.PolicyResources.SETTINGS;

import io.lumeo.agent.runs.RetentionRun;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.PolicySettings;
import io.lumeo.configuration.Selector;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Caller;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.rest.operations.ConfigurationResources.Edited;
import io.lumeo.storage.Address;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/// The REST routes that add, change and remove policies by editing the configuration.
record PolicyChangeResources(
    ManagedSystems managed, PolicyResources policies, ConfigurationResources configuration)
    implements ResourceGroup {
  @Override
  public List<Route> routes() {
    return List.of(
        Route.of("POST", POLICIES, "adds a policy", this::add)
            .taking(Shape.one(PolicyRequest.class))
            .making(Shape.one(PolicyView.class)),
        Route.of("PATCH", POLICY, "changes, pauses or resumes a policy", this::change)
            .versionedBy(SETTINGS.toArray(String[]::new))
            .taking(Shape.one(PolicyRequest.class))
            .giving(Shape.one(PolicyView.class)),
        Route.of("DELETE", POLICY, "removes a policy; its snapshots stay", this::remove));
  }

  private Answer add(Call call) throws StorageFailure, IOException {
    var wanted = call.body(PolicyRequest.class);
    if (wanted.volumes().isEmpty() || wanted.schedule() == null) {
      throw new StorageException.InvalidArgument("a new policy needs 'volumes' and 'schedule'");
    }
    var selection = select(wanted);
    var change = wanted.change(selection.selectors());
    var added =
        configuration.edit(
            call,
            editor -> {
              var former =
                  RetentionRun.formerPolicies(
                      selection.systems(), editor.configuration().policyIds());
              var id = wanted.id() == null ? editor.freeId(change, former) : wanted.id();
              return new Edited("add", id, editor.add(id, change, former));
            });
    return Answer.created(POLICIES + "/" + added, policies.view(added));
  }

  private Answer change(Call call) throws StorageFailure, IOException {
    var wanted = call.body(PolicyRequest.class);
    var id = call.segment("policy");
    if (wanted.id() != null && !wanted.id().equals(id)) {
      throw new StorageException.InvalidArgument(
          "a policy keeps its id, by which it knows its snapshots; change its title");
    }
    var change = wanted.change(select(wanted).selectors());
    configuration.edit(
        call,
        editor -> {
          if (!change.volumes().isEmpty()) {
            requireMayRetarget(call.caller(), editor.configuration().policy(id));
          }
          return new Edited("change", id, editor.change(id, change));
        });
    return Answer.ok(policies.view(id));
  }

  /// With other volumes, a policy's hooks would run on other hosts and its copies carry other data.
  private static void requireMayRetarget(Caller caller, PolicySettings policy)
      throws StorageException {
    boolean isPlain =
        policy.before().isEmpty() && policy.after().isEmpty() && policy.copies().isEmpty();
    if (!isPlain && !caller.role().includes(Role.ADMINISTRATOR)) {
      throw new StorageException.Denied(
          "policy '%s' has hooks or copies, so only an administrator can change its volumes"
              .formatted(policy.id()));
    }
  }

  private Answer remove(Call call) throws StorageFailure, IOException {
    var id = call.segment("policy");
    configuration.edit(call, editor -> new Edited("remove", id, editor.remove(id)));
    return Answer.nothing();
  }

  private record Selection(List<Selector> selectors, Collection<Inventory> systems) {}

  private Selection select(PolicyRequest wanted) throws StorageFailure, IOException {
    var selectors = new ArrayList<Selector>();
    var inventories = new HashMap<String, Inventory>();
    try {
      for (var volume : wanted.volumes()) {
        var address = Address.parse(volume);
        var system = address.system().isEmpty() ? wanted.system() : address.system();
        var members = managed.members(Optional.ofNullable(system));
        if (members.size() != 1) {
          throw new StorageException.InvalidArgument("say in 'system' where the volumes are");
        }
        var member = members.getFirst();
        var inventory = inventories.get(member.name());
        if (inventory == null) {
          inventory = member.setup().system().outline();
          inventories.put(member.name(), inventory);
        }
        selectors.add(PolicyEditor.selector(new NameResolver(inventory), address.path()));
      }
    } catch (IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
    }
    return new Selection(selectors, inventories.values());
  }
}
