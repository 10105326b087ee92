<!-- The Java peers that install-peers.sh fetches. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>queen</groupId>
  <artifactId>bench-peers</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.elasticmq</groupId>
      <artifactId>elasticmq-server_2.13</artifactId>
      <version>1.6.14</version>
    </dependency>
  </dependencies>
</project>
