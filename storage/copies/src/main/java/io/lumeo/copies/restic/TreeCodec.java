package io.lumeo.copies.restic;

import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.storage.content.JobMemory;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonFactory;

/// Streams tree blobs, whose JSON takes 140 MB for a volume of 16 TiB.
final class TreeCodec {
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(StreamReadConstraints.builder().maxStringLength(1 << 20).build())
          .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
          .build();

  /// Go's `fs.ModeDir`.
  private static final long DIRECTORY_MODE = 1L << 31;

  private static final int IDS_PER_CHECK = 4096;
  private static final String STRUCTURE = "a directory of the backup";

  private TreeCodec() {}

  /// Writes entries that only root can access, sorted as restic requires, and closes `out`.
  ///
  /// @param nodes with names of printable ASCII characters, without quotes and backslashes
  static void write(List<TreeNode> nodes, Instant time, OutputStream out) {
    try (var json = JSON.createGenerator(ObjectWriteContext.empty(), out)) {
      json.writeStartObject().writeArrayPropertyStart("nodes");
      for (var node : nodes.stream().sorted(Comparator.comparing(TreeNode::name)).toList()) {
        var subtree = node.subtree();
        json.writeStartObject()
            .writeStringProperty("name", node.name())
            .writeStringProperty("type", subtree == null ? "file" : "dir")
            .writeNumberProperty("mode", subtree == null ? 0600 : DIRECTORY_MODE | 0700);
        List.of("mtime", "atime", "ctime")
            .forEach(field -> json.writeStringProperty(field, time.toString()));
        json.writeNumberProperty("uid", 0).writeNumberProperty("gid", 0);
        if (subtree == null) {
          json.writeNumberProperty("size", node.sizeBytes())
              .writeNumberProperty("links", 1)
              .writeArrayPropertyStart("content");
          node.content().forEach(id -> json.writeString(id.toString()));
          json.writeEndArray();
        } else {
          json.writeNullProperty("content").writeStringProperty("subtree", subtree.toString());
        }
        json.writeEndObject();
      }
      json.writeEndArray().writeEndObject().writeRaw('\n');
    }
  }

  static List<TreeNode> read(InputStream in) throws InvalidJsonException, Refused {
    var nodes = new ArrayList<TreeNode>();
    try (var json = JSON.createParser(ObjectReadContext.empty(), in)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw ResticJson.invalid("nodes");
      }
      for (var field = json.nextName(); field != null; field = json.nextName()) {
        if (json.nextToken() == JsonToken.START_ARRAY && field.equals("nodes")) {
          while (json.nextToken() != JsonToken.END_ARRAY) {
            JobMemory.require(0, STRUCTURE);
            nodes.add(readNode(json));
          }
        } else {
          json.skipChildren();
        }
      }
    } catch (JacksonException e) {
      throw new InvalidJsonException(String.valueOf(e.getOriginalMessage()));
    }
    return nodes;
  }

  private static TreeNode readNode(JsonParser json) throws InvalidJsonException, Refused {
    var name = "";
    long size = 0;
    var content = new ResticIdList();
    ResticId subtree = null;
    for (var field = json.nextName(); field != null; field = json.nextName()) {
      if (json.nextToken() == JsonToken.VALUE_NULL) {
        continue;
      }
      switch (field) {
        case "name" -> name = json.getString();
        case "size" -> size = json.getLongValue();
        case "subtree" -> subtree = readId(json);
        case "content" -> {
          while (json.nextToken() != JsonToken.END_ARRAY) {
            content.add(readId(json));
            if (content.size() % IDS_PER_CHECK == 0) {
              JobMemory.require(0, STRUCTURE);
            }
          }
        }
        default -> json.skipChildren();
      }
    }
    return new TreeNode(name, size, content, subtree);
  }

  private static ResticId readId(JsonParser json) throws InvalidJsonException {
    return ResticId.parse(String.valueOf(json.getString()))
        .orElseThrow(() -> ResticJson.invalid("content"));
  }
}
