/// Units, human-readable formatting and YAML output.
package io.lumeo.common.text;
