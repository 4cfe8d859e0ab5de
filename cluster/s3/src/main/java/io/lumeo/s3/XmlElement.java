package io.lumeo.s3;

import io.lumeo.s3.S3Exception.Code;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/// A parsed element of an XML request body. Size, depth and element count are limited, and DTDs
/// (and thus entities) are rejected.
record XmlElement(String name, String text, List<XmlElement> children) {
  /// Enough for 10,000 parts with checksums, or 1,000 long keys.
  private static final int MAX_BYTES = 4 << 20;

  private static final int MAX_ELEMENTS = 50_000;
  private static final int MAX_DEPTH = 8;

  /// Reads `body` completely, so that its signature is verified before parsing.
  static XmlElement parse(InputStream body, String root) throws IOException {
    var bytes = body.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw malformed("the document exceeds %d bytes".formatted(MAX_BYTES));
    }
    var factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    try {
      var document = new Parser(factory.createXMLStreamReader(new ByteArrayInputStream(bytes)));
      return document.element("", 0).child(root);
    } catch (XMLStreamException _) {
      throw malformed("the document is not well-formed");
    }
  }

  List<XmlElement> all(String child) {
    return children.stream().filter(each -> each.name.equals(child)).toList();
  }

  Optional<String> text(String child) {
    return all(child).stream().findFirst().map(XmlElement::text);
  }

  /// Returns a required child.
  XmlElement child(String child) throws S3Exception {
    return all(child).stream().findFirst().orElseThrow(() -> malformed(child + " is missing"));
  }

  boolean has(String child) {
    return !all(child).isEmpty();
  }

  /// Returns an optional child, or an element without content.
  ///
  /// @throws S3Exception if the child occurs more than once
  XmlElement childOrEmpty(String child) throws S3Exception {
    var found = all(child);
    if (found.size() > 1) {
      throw malformed(child + " occurs more than once");
    }
    return found.isEmpty() ? new XmlElement(child, "", List.of()) : found.getFirst();
  }

  /// Returns the value of an optional child, or 0.
  ///
  /// @param error the code for a value that is not between 1 and `max`
  int positiveInt(String child, int max, Code error) throws S3Exception {
    var digits = childOrEmpty(child).text();
    int value = digits.matches("\\d{1,9}") ? Integer.parseInt(digits) : 0;
    if (has(child) && (value < 1 || value > max)) {
      throw error.exception("%s must be between 1 and %d".formatted(child, max));
    }
    return value;
  }

  /// Returns this element after checking that it has no other children.
  XmlElement allowOnly(String... names) throws S3Exception {
    for (var child : children) {
      if (!List.of(names).contains(child.name)) {
        throw malformed("unexpected " + child.name);
      }
    }
    return this;
  }

  static S3Exception malformed(String reason) {
    return Code.MALFORMED_XML.exception("invalid XML in request: " + reason);
  }

  private static final class Parser {
    private final XMLStreamReader reader;
    private int elements;

    Parser(XMLStreamReader reader) {
      this.reader = reader;
    }

    XmlElement element(String name, int depth) throws XMLStreamException, S3Exception {
      if (depth > MAX_DEPTH || ++elements > MAX_ELEMENTS) {
        throw malformed("the document is nested too deeply or has too many elements");
      }
      var text = new StringBuilder();
      var children = new ArrayList<XmlElement>();
      while (true) {
        switch (reader.next()) {
          case XMLStreamConstants.START_ELEMENT ->
              children.add(element(reader.getLocalName(), depth + 1));
          case XMLStreamConstants.CHARACTERS, XMLStreamConstants.CDATA, XMLStreamConstants.SPACE ->
              text.append(reader.getText());
          case XMLStreamConstants.END_ELEMENT, XMLStreamConstants.END_DOCUMENT -> {
            return new XmlElement(name, text.toString(), children);
          }
          case XMLStreamConstants.COMMENT, XMLStreamConstants.PROCESSING_INSTRUCTION -> {}
          default -> throw malformed("DTDs and entities are not allowed");
        }
      }
    }
  }
}
