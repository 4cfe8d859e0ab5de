/// Units, text for people, and YAML output.
package io.lumeo.common.text;
