package io.lumeo.rest.operations;

import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.policy.GrowthRuleService;
import io.lumeo.service.policy.GrowthRuleService.GrowthRuleView;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The REST routes for the growth rules of volumes.
record GrowthRuleEndpoints(StorageSystemRegistry systems) implements EndpointGroup {
  private static final String RULES = "/api/v1/growth-rules";

  /// A request to add or change a volume's rule. Omitted fields keep their values or defaults.
  ///
  /// @param volume a name or UUID
  /// @param threshold in percent
  /// @param step such as `20%` or `10G`
  public record GrowthRuleRequest(
      String system,
      String volume,
      @Nullable Integer threshold,
      @Nullable String step,
      @Nullable Long maximumBytes) {}

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                RULES,
                "lists the growth rules for volumes",
                call -> ApiResponse.ok(service(call).list()))
            .produces(HttpBodyType.many(GrowthRuleView.class)),
        ApiRoute.of("POST", RULES, "adds or changes the growth rule of a volume", this::set)
            .consumes(HttpBodyType.one(GrowthRuleRequest.class))
            .creates(HttpBodyType.one(GrowthRuleView.class)),
        ApiRoute.of(
            "DELETE", RULES + "/{rule}", "removes a growth rule for volumes", this::remove));
  }

  private ApiResponse set(RequestContext call) throws IOException {
    var wanted = call.body(GrowthRuleRequest.class);
    var rule =
        service(call)
            .set(
                new StorageAddress(wanted.system(), wanted.volume()),
                wanted.threshold(),
                wanted.step(),
                wanted.maximumBytes(),
                "");
    return ApiResponse.created(RULES + "/" + rule.name(), rule);
  }

  private ApiResponse remove(RequestContext call) throws IOException {
    service(call).remove(new StorageAddress("", call.pathParam("rule")), "");
    return ApiResponse.noContent();
  }

  private GrowthRuleService service(RequestContext call) throws IOException {
    return new GrowthRuleService(HttpUserInteraction.context(systems, call));
  }
}
