package io.lumeo.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.configuration.syntax.ConfigSourceFile;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostAccessSettingsTest {
  private static final String BASE =
      """
      state: /srv/state
      hosts: [{name: a, kind: lvm}]
      repositories: [{name: r, address: 's3://mine/x', passwordFile: /srv/password}]
      channels: [{name: c, url: 'https://mine.example', token: 'env:TOKEN'}]
      policies:
        - {id: p, schedule: '@daily', volumes: [{host: a}], before: [{command: [sync]}]}
        - {id: q}
      """;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /srv/state        | /etc                                       | state
          state: /srv/state | trash: {}                                  | state
          kind: lvm         | kind: lvm, ssh: other                      | hosts
          s3://mine         | s3://theirs                                | repositories
          /srv/password     | /etc/shadow                                | repositories
          mine.example      | theirs.example                             | channels.token
          env:TOKEN         | env:AWS_SECRET_ACCESS_KEY                  | channels.token
          [sync]            | [sh]                                       | policies.before
          {host: a}         | {host: b}                                  | policies.before
          id: q             | id: q, pingFile: /etc/shadow               | policies.pingFile
          id: q             | id: q, domain: {uri: "qemu+ext:///"}       | policies.domain
          id: q             | id: q, backups: [{repository: "s3://b/x"}] | policies.backups.repository
          @daily            | @hourly                                    |
          id: q             | id: q, title: /home, backups: [{name: r}]  |
          {command: [sync]} | ''                                         |
          """)
  void reportsOnlyTheEditsThatReachAHost(String old, String replacement, @Nullable String path) {
    assertThat(HostAccessSettings.added(files(BASE), files(BASE.replace(old, replacement))))
        .isEqualTo(path == null ? List.of() : List.of(path));
  }

  private static List<ConfigSourceFile> files(String text) {
    return List.of(new ConfigSourceFile("lumeo.yaml", text));
  }
}
