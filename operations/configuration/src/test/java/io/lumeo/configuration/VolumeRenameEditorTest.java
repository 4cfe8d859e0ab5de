package io.lumeo.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.configuration.syntax.YamlEditor;
import org.junit.jupiter.api.Test;

class VolumeRenameEditorTest {
  @Test
  void exactNamesFollowAndNamesakesStaySelected() throws Exception {
    var text =
        """
        policies:
          - {id: exact, volumes: [{host: a, name: %1$s}]} # a comment
          - {id: pattern, volumes: [{name: 'd*'}], except: [{host: a, pool: vg, name: %1$s}]}
          - {id: other-host, volumes: [{host: b, name: db}]}
          - {id: all-hosts, volumes: [{name: db}%2$s]}
        growth: [{name: db, host: a, volume: vg/%1$s}]
        trim: [{name: db, volumes: [{host: a, name: %1$s}]}]
        """;
    var file = new YamlEditor(new ConfigSourceFile("lumeo.yaml", text.formatted("db", "")));

    var edited = new VolumeRenameEditor("a", "vg", "db", "new", false, true).edit(file);

    assertThat(edited.source().text())
        .isEqualTo(text.formatted("new", ", {host: a, name: new, pool: vg}"));
  }
}
