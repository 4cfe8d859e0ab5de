package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.json.JsonTypes;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.OpenApiGenerator;
import io.lumeo.http.UserRole;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests OpenAPI generation. The `server` module checks responses against the document.
class OpenApiGeneratorTest {
  record SnapshotRequest(String name, String origin, List<String> tags) {}

  private static Map<?, ?> at(Object tree, String... path) {
    for (var name : path) {
      tree = ((Map<?, ?>) tree).get(name);
    }
    return (Map<?, ?>) tree;
  }

  @Test
  void describesRequestsAndRequiredRoles() {
    var document =
        OpenApiGenerator.generate(
            List.of(
                ApiRoute.of("GET", "/open", "to all", _ -> ApiResponse.noContent()).permitAll(),
                ApiRoute.of("POST", "/snapshots", "takes one", _ -> ApiResponse.noContent())
                    .requireRole(UserRole.ADMINISTRATOR)
                    .consumes(HttpBodyType.one(SnapshotRequest.class))),
            ServerStatusEndpoints.info("1"));

    assertThat(at(document, "components", "schemas", "SnapshotRequest").get("required"))
        .isEqualTo(List.of("name", "origin"));
    assertThat(at(document, "paths", "/open", "get").get("security")).isEqualTo(List.of());
    assertThat(at(document, "paths", "/snapshots", "post").get("description"))
        .isEqualTo("Requires the role administrator.");
  }

  @Test
  void aSealedInterfaceIsOneOfItsSubtypes() {
    var routes =
        Stream.of(
                Inventory.class,
                UnfinishedPlan.class,
                PlanOutcome.class,
                UsageSample.class,
                SnapshotDelta.class)
            .map(type ->
                ApiRoute.of("POST", "/" + type.getSimpleName(), "", _ -> ApiResponse.noContent())
                    .consumes(HttpBodyType.one(type)))
            .toList();

    var schemas =
        at(
            OpenApiGenerator.generate(routes, ServerStatusEndpoints.info("1")),
            "components",
            "schemas");

    assertThat((List<?>) at(schemas, "Change").get("oneOf"))
        .hasSameSizeAs(JsonTypes.subtypes(Change.class));
    assertThat(at(schemas, "Change", "discriminator", "mapping").get("trim"))
        .isEqualTo("#/components/schemas/Trim");
    assertThat(at(schemas, "Trim").get("required")).isEqualTo(List.of("type", "volume"));
  }

  @Test
  void recordsOfTheSameNameHaveSchemasOfTheirOwn() {
    var routes =
        Stream.of(Change.Trim.class, Trim.class)
            .map(type ->
                ApiRoute.of("POST", "/" + type.getName(), "", _ -> ApiResponse.noContent())
                    .consumes(HttpBodyType.one(type)))
            .toList();

    var schemas =
        at(
            OpenApiGenerator.generate(routes, ServerStatusEndpoints.info("1")),
            "components",
            "schemas");

    assertThat(at(schemas, "rest.OpenApiGeneratorTest.Trim").get("required"))
        .isEqualTo(List.of("other"));
  }

  private record Trim(String other) {}
}
