package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.PrometheusRuleRenderer;
import io.lumeo.problem.RemedyAction;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class CliCommandFormatterTest {
  @Test
  void argumentsAndOptionsAreQuotedForAShell() {
    var remedy =
        RemedyAction.EXTEND_POOL_METADATA
            .of("./my pool:p; rm '/'x", "32M")
            .withOptions(List.of("--config", "/$1.yaml"));

    assertThat(remedy.command())
        .isEqualTo(
            "lumeo pool extend './my pool:p; rm '\\''/'\\''x' --metadata 32M --config '/$1.yaml'");
  }

  @Test
  void anUnsetArgumentIsOmittedWithItsOption() {
    assertThat(RemedyAction.LIST_AUDIT_LOG.of("", "snapshot.copy").command())
        .isEqualTo("lumeo audit list --verb snapshot.copy");
    assertThat(RemedyAction.RESIZE_VOLUME.of("vg/data").command())
        .isEqualTo("lumeo volume resize vg/data");
  }

  @Test
  void everyActionSpellsAllItsArguments() {
    for (var action : RemedyAction.values()) {
      if (action.isBuiltIn()) {
        var values = action.parameters().stream().map(name -> "my-" + name).toList();
        assertThat(action.of(values.toArray()).command().split("[ %]"))
            .startsWith("lumeo")
            .containsAll(values);
      }
    }
  }

  @Test
  void theRulesForPrometheusAreThoseOfTheTable() throws IOException {
    var yaml = PrometheusRuleRenderer.yaml(BuiltInAlertRules.defaults());
    var file = RepositoryPaths.path(Path.of("docs/prometheus/lumeo.rules.yaml"));
    if (Boolean.getBoolean("rewrite")) {
      Files.writeString(file, yaml);
    }
    assertThat(file).as("regenerate with -Drewrite=true").hasContent(yaml);
  }
}
