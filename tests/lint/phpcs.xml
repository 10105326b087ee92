<?xml version="1.0"?>
<ruleset name="Queen">
  <rule ref="PSR12">
    <!-- A script declares its functions and classes and runs them in one file. -->
    <exclude name="PSR1.Files.SideEffects"/>
    <exclude name="PSR1.Classes.ClassDeclaration"/>
  </rule>
  <rule ref="Generic.Files.LineLength">
    <properties>
      <property name="lineLimit" value="140"/>
    </properties>
  </rule>
  <rule ref="Generic.PHP.RequireStrictTypes"/>
  <rule ref="./Queen/Sniffs/Types/DeclaredSniff.php">
    <exclude-pattern type="relative">^tests/(clients|e2e)/</exclude-pattern>
  </rule>
  <arg name="basepath" value="../.."/>
</ruleset>
