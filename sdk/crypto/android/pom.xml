<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>parley</groupId>
  <artifactId>parley-crypto-android</artifactId>
  <version>@VERSION@</version>
  <packaging>aar</packaging>
  <description>parley's native encryption library for Android. Its assets list the licenses of its crates.</description>
  <licenses>
    <license>
      <name>MIT</name>
    </license>
  </licenses>
</project>
