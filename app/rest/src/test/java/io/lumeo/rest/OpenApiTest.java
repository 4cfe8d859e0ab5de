package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.Answer;
import io.lumeo.http.OpenApi;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.content.Delta;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests OpenAPI generation. The `server` module checks responses against the document.
class OpenApiTest {
  record SnapshotRequest(String name, String origin, List<String> tags) {}

  private static Map<?, ?> at(Object tree, String... path) {
    for (var name : path) {
      tree = ((Map<?, ?>) tree).get(name);
    }
    return (Map<?, ?>) tree;
  }

  @Test
  void theDescriptionSaysWhatIsWantedAndOfWhom() {
    var document =
        OpenApi.describe(
            List.of(
                Route.of("GET", "/open", "to all", _ -> Answer.nothing()).open(),
                Route.of("POST", "/snapshots", "takes one", _ -> Answer.nothing())
                    .needs(Role.ADMINISTRATOR)
                    .taking(Shape.one(SnapshotRequest.class))),
            ServerResources.info("1"));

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
                Outcome.class,
                UsageSample.class,
                Delta.class)
            .map(type ->
                Route.of("POST", "/" + type.getSimpleName(), "", _ -> Answer.nothing())
                    .taking(Shape.one(type)))
            .toList();

    var schemas = at(OpenApi.describe(routes, ServerResources.info("1")), "components", "schemas");

    assertThat((List<?>) at(schemas, "Change").get("oneOf"))
        .hasSameSizeAs(JsonRecordMapper.subtypes(Change.class));
    assertThat(at(schemas, "Change", "discriminator", "mapping").get("trim"))
        .isEqualTo("#/components/schemas/Trim");
    assertThat(at(schemas, "Trim").get("required")).isEqualTo(List.of("type", "volume"));
  }

  @Test
  void recordsOfTheSameNameHaveSchemasOfTheirOwn() {
    var routes =
        Stream.of(Change.Trim.class, Trim.class)
            .map(type ->
                Route.of("POST", "/" + type.getName(), "", _ -> Answer.nothing())
                    .taking(Shape.one(type)))
            .toList();

    var schemas = at(OpenApi.describe(routes, ServerResources.info("1")), "components", "schemas");

    assertThat(at(schemas, "rest.OpenApiTest.Trim").get("required")).isEqualTo(List.of("other"));
  }

  private record Trim(String other) {}
}
