package io.lumeo.buckets;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.buckets.ObjectStore.Listed;
import java.io.StringReader;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;

/// Reads the two documents that S3 answers with: an error, and a page of a listing.
final class S3Xml {
  private static final int MAX_DEPTH = 8;

  private S3Xml() {}

  /// A page of `ListObjectsV2`.
  ///
  /// @param next the token that asks for the next page; empty on the last
  record Page(List<Listed> objects, Optional<String> next) {}

  /// The code of an error; empty if the answer has none, as that of a proxy. The rest of it can
  /// repeat the request with its session token, and is not read.
  static String errorCode(byte[] answer) {
    var fields = new HashMap<String, String>();
    try {
      read(
          answer,
          (path, text) -> {
            if (path.equals("Error/Code") && text.matches("[A-Za-z0-9.]{1,64}")) {
              fields.put(path, text);
            }
          });
    } catch (XMLStreamException _) {
      // The status alone is told.
    }
    return fields.getOrDefault("Error/Code", "");
  }

  /// Reads a page. One that does not say whether it is the last is refused: a listing that seems
  /// shorter than it is would have chunks freed that a copy needs.
  static Page page(byte[] answer) throws XMLStreamException {
    var objects = new ArrayList<Listed>();
    var object = new HashMap<String, String>();
    var page = new HashMap<String, String>();
    try {
      read(
          answer,
          (path, text) -> {
            switch (path) {
              case "ListBucketResult/IsTruncated" -> page.put("truncated", text);
              case "ListBucketResult/NextContinuationToken" -> page.put("next", text);
              case "ListBucketResult/Contents/Key" -> object.put("key", text);
              case "ListBucketResult/Contents/Size" -> object.put("size", text);
              case "ListBucketResult/Contents/LastModified" -> object.put("time", text);
              case "ListBucketResult/Contents" -> {
                objects.add(
                    new Listed(
                        object.getOrDefault("key", ""),
                        Long.parseLong(object.getOrDefault("size", "")),
                        Instant.parse(object.getOrDefault("time", ""))));
                object.clear();
              }
              default -> {}
            }
          });
    } catch (NumberFormatException | DateTimeParseException e) {
      throw new XMLStreamException("an object has no size or no time", e);
    }
    var next = page.getOrDefault("next", "");
    var truncated = page.getOrDefault("truncated", "");
    if (truncated.equals("false")) {
      return new Page(objects, Optional.empty());
    }
    if (!truncated.equals("true") || next.isEmpty()) {
      throw new XMLStreamException("it does not say how it goes on");
    }
    return new Page(objects, Optional.of(next));
  }

  /// Tells the path and the text of each element, at its end.
  private static void read(byte[] document, BiConsumer<String, String> elements)
      throws XMLStreamException {
    var factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    var reader = factory.createXMLStreamReader(new StringReader(new String(document, UTF_8)));
    var path = new ArrayList<String>();
    var text = new StringBuilder();
    while (reader.hasNext()) {
      switch (reader.next()) {
        case XMLStreamConstants.START_ELEMENT -> {
          if (path.size() == MAX_DEPTH) {
            throw new XMLStreamException("it is nested too deeply");
          }
          path.add(reader.getLocalName());
          text.setLength(0);
        }
        case XMLStreamConstants.CHARACTERS, XMLStreamConstants.CDATA ->
            text.append(reader.getText());
        case XMLStreamConstants.END_ELEMENT -> {
          elements.accept(String.join("/", path), text.toString());
          path.removeLast();
          text.setLength(0);
        }
        default -> {}
      }
    }
  }
}
