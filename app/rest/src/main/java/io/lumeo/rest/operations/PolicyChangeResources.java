package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.PolicyResources.POLICIES;
import static io.lumeo.rest.operations.PolicyResources.POLICY;
import static io.lumeo.rest.operations.PolicyResources.SETTINGS;

import io.lumeo.block.StorageException;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.service.policy.PolicyService;
import io.lumeo.service.server.ServedSystems;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The REST routes that add, change and remove policies by editing the configuration.
record PolicyChangeResources(ServedSystems systems, PolicyResources policies)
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
        Route.of("DELETE", POLICY, "removes a policy but keeps its snapshots", this::remove));
  }

  private Answer add(Call call) throws StorageFailure, IOException {
    var wanted = call.body(PolicyRequest.class);
    if (wanted.volumes().isEmpty() || wanted.schedule() == null) {
      throw new StorageException.InvalidArgument("a new policy needs 'volumes' and 'schedule'");
    }
    var added =
        service(call, wanted.system())
            .add(wanted.id(), volumes(wanted), wanted.change(), "")
            .policy();
    return Answer.created(POLICIES + "/" + added, policies.view(call, added));
  }

  private Answer change(Call call) throws StorageFailure, IOException {
    var wanted = call.body(PolicyRequest.class);
    var id = call.segment("policy");
    if (wanted.id() != null && !wanted.id().equals(id)) {
      throw new StorageException.InvalidArgument(
          "a policy's id identifies its snapshots and cannot be changed; change its title instead");
    }
    boolean isAdministrator = call.caller().role().includes(Role.ADMINISTRATOR);
    service(call, wanted.system())
        .change(id, volumes(wanted), wanted.change(), isAdministrator, "");
    return Answer.ok(policies.view(call, id));
  }

  private Answer remove(Call call) throws StorageFailure, IOException {
    service(call, null).remove(call.segment("policy"), "");
    return Answer.nothing();
  }

  private PolicyService service(Call call, @Nullable String system) throws IOException {
    return new PolicyService(CallRequester.context(systems, call).on(Optional.ofNullable(system)));
  }

  private static List<Address> volumes(PolicyRequest wanted) throws StorageException {
    try {
      return wanted.volumes().stream().map(Address::parse).toList();
    } catch (IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
    }
  }
}
