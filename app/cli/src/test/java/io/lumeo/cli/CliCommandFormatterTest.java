package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.PrometheusRuleRenderer;
import io.lumeo.cli.pools.CliPoolCommandFormatter;
import io.lumeo.pools.PoolAction;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
  void aCommandWithoutAnOptionForItsSystemGetsItAsAnArgument() {
    assertThat(
            RemedyAction.ATTACH_VOLUME
                .of("vg/data")
                .withOptions(List.of("--system", "db1", "--config", "/l.yaml"))
                .command())
        .isEqualTo("lumeo volume attach db1:vg/data --config /l.yaml");
    assertThat(RemedyAction.SERVE_POOL.of().withOptions(List.of("--dir", "/p")).command())
        .isEqualTo("lumeo up /p");
  }

  @Test
  void theProgramIsNamedSoThatTheShellAndSudoFindIt(@TempDir Path bin) throws IOException {
    var launcher = Files.createFile(bin.resolve("lumeo"));
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    var list = RemedyAction.LIST_VOLUMES.of();
    var attach = RemedyAction.ATTACH_VOLUME.of("v");
    var onPath = Map.of("PATH", bin.toString(), "LUMEO_DIR", "demo");

    assertThat(format(list, launcher, 1000, Map.of())).isEqualTo(launcher + " volume list");
    assertThat(format(list, launcher, 1000, onPath)).isEqualTo("lumeo volume list");
    assertThat(format(attach, launcher, 0, onPath)).isEqualTo("lumeo volume attach v");
    assertThat(format(attach, launcher, 1000, onPath))
        .isEqualTo("sudo %s volume attach v --dir demo", launcher);
    assertThat(format(list, launcher, 0, Map.of("SUDO_UID", "1000"))).startsWith("sudo ");
    assertThat(format(list, launcher, 998, Map.of())).as("a service's user").startsWith("sudo ");
  }

  @Test
  void theStepsOfAPlanNameTheProgramAsRemediesDo(@TempDir Path bin) {
    var launcher = bin.resolve("lumeo");
    for (int uid : List.of(0, 998, 1000)) {
      var invocation = ProgramInvocation.of(launcher, uid, _ -> Optional.empty());
      var step =
          new CliPoolCommandFormatter(invocation).format(new PoolAction.ClearErrors(), List.of());

      assertThat(String.join(" ", step))
          .contains(launcher.toString())
          .isEqualTo(format(RemedyAction.CLEAR_POOL_ERRORS.of(), launcher, uid, Map.of()));
    }
  }

  private static String format(
      Remedy remedy, Path launcher, int uid, Map<String, String> variables) {
    var invocation =
        ProgramInvocation.of(launcher, uid, name -> Optional.ofNullable(variables.get(name)));
    return new CliCommandFormatter(invocation).format(remedy);
  }

  @Test
  void everyActionSpellsAllItsArguments() {
    for (var action : RemedyAction.values()) {
      if (action.isBuiltIn()) {
        var values = action.parameters().stream().map(name -> "my-" + name).toList();
        assertThat(action.of(values.toArray()).command().split("[ %=]"))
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
