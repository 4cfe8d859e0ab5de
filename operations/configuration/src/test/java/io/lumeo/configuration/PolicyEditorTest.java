package io.lumeo.configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import java.io.IOException;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PolicyEditorTest {
  private static final String BY_HAND =
      """
      hosts: [{name: here, kind: lvm}] # \uD83D\uDCBE
      policies:
      # The homes.
      - id: homes
        volumes: # all of them
        - name: home*
        schedule: 15 2 * * * # at night
        retention:
          daily: 7 # a week

      # The mail.
      - {id: mail, volumes: [{name: mail}], schedule: "@daily"}
      # The end.
      """;

  private static final List<VolumeSelector> WEB =
      List.of(new VolumeSelector(Glob.ANY, Glob.ANY, new Glob("Web"), List.of()));

  private static PolicyEditor editor(String text) {
    return new PolicyEditor(List.of(SampleConfig.source(text)), SampleConfig.valid(text));
  }

  private static PolicyEditor editor(List<ConfigSourceFile> sources) {
    return new PolicyEditor(
        sources,
        SampleConfig.valid(sources.stream().map(ConfigSourceFile::text).toArray(String[]::new)));
  }

  private static PolicyChange change(String schedule, int keep) {
    return new PolicyChange(WEB, schedule, null, null, keep, Map.of(), null);
  }

  @Test
  void aPolicyWrittenByHandIsChangedInPlaceAndKeepsItsComments() throws StorageException {
    var changed = editor(editor(BY_HAND).change("homes", change("@hourly", 24)));
    var paused = editor(changed.change("mail", PolicyChange.pause(true)));

    assertThat(paused.sources().getFirst().text())
        .endsWith(
            """
            # The homes.
            - id: homes
              volumes: # all of them
                [{host: '*', pool: '*', name: Web}]
              schedule: '@hourly' # at night
              retention:
                daily: 0 # a week
                last: 24
                weekly: 0
                monthly: 0

            # The mail.
            - {id: mail, volumes: [{name: mail}], schedule: "@daily", enabled: false}
            # The end.
            """);
  }

  @Test
  void removingLeavesTheOtherPoliciesAndTheCommentsAround() throws StorageException {
    var one = editor(editor(BY_HAND).remove("homes"));
    assertThat(one.configuration().policyIds()).containsExactly("mail");
    var none = editor(one.remove("mail"));
    assertThat(none.configuration().policies()).isEmpty();
    assertThat(none.sources().getFirst().text())
        .contains("# The homes.", "# The mail.", "# The end.");
  }

  @Test
  void everyPolicyOfTheExampleCanBeChangedAndRemoved() throws IOException {
    var example = editor(SampleConfig.example());
    for (var policy : example.configuration().policies()) {
      var changed = editor(example.change(policy.id(), change("@weekly", 1))).configuration();
      assertThat(changed.policy(policy.id()).retention().last()).isEqualTo(1);
      assertThat(changed.policy(policy.id()).before()).isEqualTo(policy.before());
      assertThat(example.remove(policy.id()).getFirst().text())
          .doesNotContain("id: " + policy.id());
    }
  }

  @Test
  void newPoliciesHaveAFileOfTheirOwnThatGoesWithTheLast() throws StorageException {
    var editor = editor(BY_HAND);
    for (var wanted : List.of(change("@hourly", 24), change("@daily", 7))) {
      editor = editor(editor.add(editor.generateId(wanted, Set.of()), wanted, Set.of()));
    }
    assertThat(editor.configuration().policyIds()).contains("web", "web-daily");
    assertThat(editor(editor.remove("web")).remove("web-daily"))
        .containsExactly(SampleConfig.source(BY_HAND));
  }

  @Test
  void anEditThatAnAliasWouldSpreadIsRefused() {
    var editor =
        editor(
            """
            hosts: [{name: here, kind: lvm}]
            policies:
              - {id: a, volumes: [{name: a}], schedule: "@daily", retention: &usual {daily: 3}}
              - {id: b, volumes: [{name: b}], schedule: "@daily", retention: *usual}
            """);
    for (var id : List.of("a", "b")) {
      assertThatThrownBy(() -> editor.change(id, change("@daily", 5)))
          .isInstanceOf(StorageException.Refused.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"America/Los_Angeles", "GMT+08:00", "UTC"})
  void aNewPolicyRecordsTheZoneOfTheMachine(ZoneId machine) throws StorageException {
    var wanted = change("02:30", 7).orInZone(machine);

    var added = editor(editor(BY_HAND).add("web", wanted, Set.of())).configuration().policy("web");

    assertThat(added.timetable().zone()).isEqualTo(machine);
    assertThat(added.timetable().schedule()).isEqualTo("30 2 * * *");
  }
}
