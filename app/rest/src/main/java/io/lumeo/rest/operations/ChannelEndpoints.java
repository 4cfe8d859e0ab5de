package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.monitoring.ChannelService;
import io.lumeo.service.monitoring.ChannelService.ChannelView;
import io.lumeo.service.monitoring.ChannelSpec;
import io.lumeo.service.monitoring.ChannelTestService.ChannelTestResult;
import io.lumeo.service.server.StorageSystemRegistry;
import java.io.IOException;
import java.util.List;

/// The REST routes for notification channels. No response contains an address or a secret.
record ChannelEndpoints(StorageSystemRegistry systems) implements EndpointGroup {
  private static final String CHANNELS = "/api/v1/channels";

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                CHANNELS,
                "lists the notification channels",
                call -> ApiResponse.ok(service(call).list()))
            .produces(HttpBodyType.many(ChannelView.class)),
        ApiRoute.of("POST", CHANNELS, "tests and adds a notification channel", this::add)
            .requireRole(UserRole.ADMINISTRATOR)
            .consumes(HttpBodyType.one(ChannelSpec.class))
            .creates(HttpBodyType.one(ChannelView.class)),
        ApiRoute.of(
                "PUT",
                CHANNELS + "/{channel}",
                "tests and replaces a channel's settings",
                this::replace)
            .requireRole(UserRole.ADMINISTRATOR)
            .consumes(HttpBodyType.one(ChannelSpec.class))
            .produces(HttpBodyType.one(ChannelView.class)),
        ApiRoute.of(
                "POST",
                CHANNELS + "/{channel}/test",
                "sends a test message",
                call -> ApiResponse.ok(service(call).test(call.pathParam("channel"))))
            .requireRole(UserRole.ADMINISTRATOR)
            .produces(HttpBodyType.one(ChannelTestResult.class)),
        ApiRoute.of(
                "DELETE", CHANNELS + "/{channel}", "removes a notification channel", this::remove)
            .requireRole(UserRole.ADMINISTRATOR));
  }

  private ApiResponse add(RequestContext call) throws IOException {
    var added = service(call).add(call.body(ChannelSpec.class), "");
    return ApiResponse.created(CHANNELS + "/" + added.name(), added);
  }

  private ApiResponse replace(RequestContext call) throws IOException {
    var spec = call.body(ChannelSpec.class);
    if (!spec.name().equals(call.pathParam("channel"))) {
      throw new StorageException.InvalidArgument("a channel cannot be renamed; add a new one");
    }
    return ApiResponse.ok(service(call).replace(spec, ""));
  }

  private ApiResponse remove(RequestContext call) throws IOException {
    service(call).remove(call.pathParam("channel"), "");
    return ApiResponse.noContent();
  }

  private ChannelService service(RequestContext call) throws IOException {
    return new ChannelService(HttpUserInteraction.context(systems, call));
  }
}
