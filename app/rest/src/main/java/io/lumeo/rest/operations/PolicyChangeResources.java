package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.PolicyResources.POLICIES;
import static io.lumeo.rest.operations.PolicyResources.POLICY;
import static io.lumeo.rest.operations.PolicyResources.SETTINGS;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.BodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.service.policy.PolicyService;
import io.lumeo.service.server.SystemRegistry;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The REST routes that add, change and remove policies by editing the configuration.
record PolicyChangeResources(SystemRegistry systems, PolicyResources policies)
    implements ResourceGroup {
  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of("POST", POLICIES, "adds a policy", this::add)
            .consumes(BodyType.one(PolicyRequest.class))
            .creates(BodyType.one(PolicyView.class)),
        ApiRoute.of("PATCH", POLICY, "changes, pauses or resumes a policy", this::change)
            .versionedBy(SETTINGS.toArray(String[]::new))
            .consumes(BodyType.one(PolicyRequest.class))
            .produces(BodyType.one(PolicyView.class)),
        ApiRoute.of("DELETE", POLICY, "removes a policy but keeps its snapshots", this::remove));
  }

  private ApiResponse add(RequestContext call) throws StorageSystemException, IOException {
    var wanted = call.body(PolicyRequest.class);
    if (wanted.volumes().isEmpty() || wanted.schedule() == null) {
      throw new StorageException.InvalidArgument("a new policy needs 'volumes' and 'schedule'");
    }
    var added =
        service(call, wanted.system())
            .add(wanted.id(), volumes(wanted), wanted.change(), "")
            .policy();
    return ApiResponse.created(POLICIES + "/" + added, policies.view(call, added));
  }

  private ApiResponse change(RequestContext call) throws StorageSystemException, IOException {
    var wanted = call.body(PolicyRequest.class);
    var id = call.pathParam("policy");
    if (wanted.id() != null && !wanted.id().equals(id)) {
      throw new StorageException.InvalidArgument(
          "a policy's id identifies its snapshots and cannot be changed; change its title instead");
    }
    boolean isAdministrator = call.caller().role().includes(UserRole.ADMINISTRATOR);
    service(call, wanted.system())
        .change(id, volumes(wanted), wanted.change(), isAdministrator, "");
    return ApiResponse.ok(policies.view(call, id));
  }

  private ApiResponse remove(RequestContext call) throws StorageSystemException, IOException {
    service(call, null).remove(call.pathParam("policy"), "");
    return ApiResponse.noContent();
  }

  private PolicyService service(RequestContext call, @Nullable String system) throws IOException {
    return new PolicyService(
        HttpRequester.context(systems, call).withHost(Optional.ofNullable(system)));
  }

  private static List<StorageAddress> volumes(PolicyRequest wanted) throws StorageException {
    try {
      return wanted.volumes().stream().map(StorageAddress::parse).toList();
    } catch (IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
    }
  }
}
