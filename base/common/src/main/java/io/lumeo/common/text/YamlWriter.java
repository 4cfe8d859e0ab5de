package io.lumeo.common.text;

import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.StreamDataWriter;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.resolver.JsonScalarResolver;

/// Writes maps, lists, strings, numbers, booleans and null as YAML, without a final line break.
/// Only simple names stay unquoted, so that YAML 1.1 and 1.2 parsers read the same values.
/// Thread-safe.
public final class YamlWriter {
  private static final Pattern PLAIN =
      Pattern.compile("(?i)(?!(y|n|yes|no|on|off|true|false|null)$)[a-z/][a-z0-9_./+-]*");

  private YamlWriter() {}

  /// A document in block style.
  public static String block(@Nullable Object tree) {
    return write(node(tree, FlowStyle.BLOCK));
  }

  /// A string that is quoted even if it need not be.
  public static String quoted(String text) {
    return write(new ScalarNode(Tag.STR, text, ScalarStyle.SINGLE_QUOTED));
  }

  /// A value on one line, for insertion into an existing document or a template.
  public static String flow(Object tree) {
    return write(node(tree, FlowStyle.FLOW));
  }

  private static String write(Node node) {
    var settings =
        DumpSettings.builder()
            .setSplitLines(false)
            .setIndicatorIndent(2)
            .setIndentWithIndicator(true)
            .build();
    class Output extends StringWriter implements StreamDataWriter {}
    var output = new Output();
    new Dump(settings).dumpNode(node, output);
    return output.toString().stripTrailing().stripIndent();
  }

  private static Node node(@Nullable Object tree, FlowStyle style) {
    return switch (tree) {
      case Map<?, ?> map ->
          new MappingNode(
              Tag.MAP,
              map.entrySet().stream()
                  .map(e -> new NodeTuple(node(e.getKey(), style), node(e.getValue(), style)))
                  .toList(),
              style);
      case List<?> list ->
          new SequenceNode(Tag.SEQ, list.stream().map(item -> node(item, style)).toList(), style);
      case String text -> new ScalarNode(Tag.STR, text, quoting(text, style));
      case null, default -> {
        var text = String.valueOf(tree);
        yield new ScalarNode(new JsonScalarResolver().resolve(text, true), text, ScalarStyle.PLAIN);
      }
    };
  }

  private static ScalarStyle quoting(String text, FlowStyle style) {
    if (PLAIN.matcher(text).matches()) {
      return ScalarStyle.PLAIN;
    }
    return style == FlowStyle.FLOW && text.chars().noneMatch(Character::isISOControl)
        ? ScalarStyle.SINGLE_QUOTED
        : ScalarStyle.DOUBLE_QUOTED;
  }
}
