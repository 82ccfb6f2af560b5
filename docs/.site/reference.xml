<!-- The reference's navigation, and its pages of modules: names such as hash_ring are typedefs, and come
     first. The rest is Doxygen's own. -->
<doxygenlayout version="1.0">
  <navindex>
    <tab type="user" url="../index.html" title="Guides"/>
    <tab type="mainpage" title="Reference"/>
    <tab type="modules" title="Modules"/>
  </navindex>
  <group>
    <briefdescription visible="yes"/>
    <memberdecl>
      <typedefs title="Types by their usual names"/>
      <classes title="Classes"/>
      <functions title="Functions"/>
      <concepts title="Concepts"/>
      <enums title="Enumerations"/>
      <variables title="Constants"/>
      <defines title="Macros"/>
    </memberdecl>
    <detaileddescription title=""/>
    <memberdef>
      <typedefs title=""/>
      <functions title=""/>
      <enums title=""/>
      <variables title=""/>
      <defines title=""/>
    </memberdef>
  </group>
</doxygenlayout>
