package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.PolicyEndpoints.POLICIES;
import static io.lumeo.rest.operations.PolicyEndpoints.POLICY;
import static io.lumeo.rest.operations.PolicyEndpoints.SETTINGS;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.policy.PolicyService;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The REST routes that add, change and remove policies by editing the configuration.
record PolicyChangeEndpoints(StorageSystemRegistry systems, PolicyEndpoints policies)
    implements EndpointGroup {
  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of("POST", POLICIES, "adds a policy", this::add)
            .consumes(HttpBodyType.one(PolicyEditRequest.class))
            .creates(HttpBodyType.one(PolicyView.class)),
        ApiRoute.of("PATCH", POLICY, "changes, pauses or resumes a policy", this::change)
            .versionedBy(SETTINGS.toArray(String[]::new))
            .consumes(HttpBodyType.one(PolicyEditRequest.class))
            .produces(HttpBodyType.one(PolicyView.class)),
        ApiRoute.of("DELETE", POLICY, "removes a policy but keeps its snapshots", this::remove));
  }

  private ApiResponse add(RequestContext call) throws IOException {
    var wanted = call.body(PolicyEditRequest.class);
    if (wanted.volumes().isEmpty() || wanted.schedule() == null) {
      throw new StorageException.InvalidArgument("a new policy needs 'volumes' and 'schedule'");
    }
    var added =
        service(call, wanted.system()).add(wanted.id(), volumes(wanted), wanted.change(), "");
    return ApiResponse.created(
        POLICIES + "/" + added.policy(), policies.view(call, added.policy(), added.warnings()));
  }

  private ApiResponse change(RequestContext call) throws IOException {
    var wanted = call.body(PolicyEditRequest.class);
    var id = call.pathParam("policy");
    if (wanted.id() != null && !wanted.id().equals(id)) {
      throw new StorageException.InvalidArgument(
          "a policy's id identifies its snapshots and cannot be changed; change its title instead");
    }

    var changed = service(call, wanted.system()).change(id, volumes(wanted), wanted.change(), "");
    return ApiResponse.ok(policies.view(call, id, changed.warnings()));
  }

  private ApiResponse remove(RequestContext call) throws IOException {
    service(call, null).remove(call.pathParam("policy"), "");
    return ApiResponse.noContent();
  }

  private PolicyService service(RequestContext call, @Nullable String system) throws IOException {
    return new PolicyService(
        HttpUserInteraction.context(systems, call).withHost(Optional.ofNullable(system)));
  }

  private static List<StorageAddress> volumes(PolicyEditRequest wanted) throws StorageException {
    try {
      return wanted.volumes().stream().map(StorageAddress::parse).toList();
    } catch (IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
    }
  }
}
